package com.example.storage;

import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;

import java.util.Set;

/** A state that lives in the heap and is kept in files. The Raft log stays with another plugin. */
public final class HeapStorage implements StorageProvider {
    /** What users write on the command line. */
    static final String NAME = "skeleton";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "state in the heap, kept in a journal";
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
        throw new UnsupportedOperationException("plugin " + NAME + " holds no Raft log");
    }

    @Override
    public StateStore openState(StorageEnv env) {
        env.settings().rejectUnknown();
        return new HeapStore(env);
    }
}
