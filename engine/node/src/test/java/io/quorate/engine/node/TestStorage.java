package io.quorate.engine.node;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.toolkit.NioFileIo;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** Creates storage environments for tests. */
public final class TestStorage {
    private static final Executor BACKGROUND =
            Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());

    private TestStorage() {}

    /**
     * Returns an environment with default settings.
     *
     * @param directory null for the memory backend
     */
    public static StorageEnv env(Path directory) {
        return env(directory, Map.of());
    }

    static StorageEnv env(Path directory, Map<String, String> settings) {
        return new StorageEnv() {
            @Override
            public Path directory() {
                return directory;
            }

            @Override
            public FileIo io() {
                return new NioFileIo();
            }

            @Override
            public Settings settings() {
                return new Settings("test", settings);
            }

            @Override
            public Executor background() {
                return BACKGROUND;
            }

            @Override
            public void reportFailure(StorageException failure) {
                throw new AssertionError("unexpected storage failure", failure);
            }

            @Override
            public void observe(Timing timing, long nanos) {}
        };
    }
}
