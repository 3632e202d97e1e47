package com.example.storage;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.toolkit.BufferedRaftLog;

import java.util.Set;

/** Provides a Raft log and a state store on the heap, each persisted in a journal. */
public final class HeapStorage implements StorageProvider {
    /** The plugin name that users pass on the command line. */
    static final String NAME = "heap";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "log and state on the heap, persisted in journals";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public Set<Part> parts() {
        return Set.of(Part.LOG, Part.STATE);
    }

    @Override
    public Capabilities capabilities() {
        return new Capabilities(32 << 10, 8 << 20, 64L << 20, true, true);
    }

    @Override
    public void checkSettings(Settings settings) {
        settings.rejectUnknown();
    }

    @Override
    public RaftLog openLog(StorageEnv env) {
        checkSettings(env.settings());
        return BufferedRaftLog.openWithoutWatermark(env, _ -> new HeapLogStore(env));
    }

    @Override
    public StateStore openState(StorageEnv env) {
        checkSettings(env.settings());
        return new HeapStore(env);
    }
}
