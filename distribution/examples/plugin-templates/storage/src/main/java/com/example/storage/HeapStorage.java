package com.example.storage;

import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;

import java.util.Set;

/**
 * Provides an in-memory state store that is persisted in a journal. Another plugin must provide the
 * Raft log.
 */
public final class HeapStorage implements StorageProvider {
    /** The plugin name that users pass on the command line. */
    static final String NAME = "heap";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "in-memory state store, persisted in a journal";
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
        return Set.of(Part.STATE);
    }

    @Override
    public Capabilities capabilities() {
        return new Capabilities(32 << 10, 8 << 20, 64L << 20, true, true);
    }

    @Override
    public RaftLog openLog(StorageEnv env) {
        throw new UnsupportedOperationException("plugin " + NAME + " does not provide a Raft log");
    }

    @Override
    public StateStore openState(StorageEnv env) {
        env.settings().rejectUnknown();
        return new HeapStore(env);
    }
}
