package io.quorate.engine.state;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.toolkit.NioFileIo;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Executor;

/** The state stores that randomized tests run on. */
public enum TestBackend {
    /** A crash loses all commits after the last sync. */
    FAKE,
    /** A crash loses no commits. */
    MEMORY,
    /** A crash keeps all synced commits, and possibly more. */
    FILE;

    public StateStore open(Path directory, Executor background) {
        return switch (this) {
            case FAKE -> new FakeStateStore();
            case MEMORY -> open(new MemoryStorageProvider(), directory, background);
            case FILE -> open(new FileStorageProvider(), directory, background);
        };
    }

    public StateStore crash(StateStore store, Path directory, Executor background) {
        return switch (this) {
            case FAKE -> ((FakeStateStore) store).crash();
            case MEMORY -> store;
            case FILE -> {
                store.close();
                yield open(directory, background);
            }
        };
    }

    private static StateStore open(StorageProvider provider, Path directory, Executor background) {
        return provider.openState(new Env(directory, new NioFileIo(), background));
    }

    private record Env(Path directory, FileIo io, Executor background) implements StorageEnv {
        @Override
        public Settings settings() {
            return new Settings("test store", Map.of());
        }

        @Override
        public void reportFailure(StorageException failure) {
            throw failure;
        }

        @Override
        public void observe(Timing timing, long nanos) {}
    }
}
