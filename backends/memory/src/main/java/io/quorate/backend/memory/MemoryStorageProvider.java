package io.quorate.backend.memory;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;

import java.util.Set;

/** An in-memory storage backend for tests and ephemeral servers. All data is lost on close. */
public final class MemoryStorageProvider implements StorageProvider {
    private static final int MAX_ARRAY_BYTES = Integer.MAX_VALUE - 64;

    @Override
    public String name() {
        return "memory";
    }

    @Override
    public String description() {
        return "in-memory log and state; nothing survives a restart";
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
        return new Capabilities(MAX_ARRAY_BYTES, MAX_ARRAY_BYTES, Long.MAX_VALUE, false, true);
    }

    /** Returns a new, empty log. The directory is not accessed. */
    @Override
    public void checkSettings(Settings settings) {
        settings.rejectUnknown();
    }

    @Override
    public RaftLog openLog(StorageEnv env) {
        env.settings().rejectUnknown();
        return new MemoryRaftLog();
    }

    /** Returns a new, empty state store. The directory is not accessed. */
    @Override
    public StateStore openState(StorageEnv env) {
        env.settings().rejectUnknown();
        return new MemoryStateStore();
    }
}
