package com.example.rocks;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.toolkit.BufferedRaftLog;

import java.util.Set;

/** Provides a Raft log and a state store, each in its own RocksDB database. */
public final class RocksStorageProvider implements StorageProvider {
    static final String NAME = "rocks";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "log and state in RocksDB";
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
        return new Capabilities(32 << 10, 128 << 20, 256L << 20, true, false);
    }

    @Override
    public void checkSettings(Settings settings) {
        // The defaults are those for ample memory.
        RocksSettings.read(settings, Long.MAX_VALUE, 0);
    }

    @Override
    public RaftLog openLog(StorageEnv env) {
        RocksSettings settings = RocksSettings.of(env);
        return BufferedRaftLog.open(env, _ -> new RocksLogStore(env, settings));
    }

    @Override
    public StateStore openState(StorageEnv env) {
        return RocksStateStore.open(env);
    }
}
