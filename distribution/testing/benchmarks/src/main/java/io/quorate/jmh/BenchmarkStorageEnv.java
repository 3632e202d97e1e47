package io.quorate.jmh;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.toolkit.NioFileIo;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Executor;

/** The environment of a storage plugin with default settings, on real files. */
record BenchmarkStorageEnv(Path directory) implements StorageEnv {
    @Override
    public FileIo io() {
        return new NioFileIo();
    }

    @Override
    public Settings settings() {
        return new Settings("storage", Map.of());
    }

    @Override
    public Executor background() {
        return Thread.ofPlatform().daemon()::start;
    }

    /** Ends JMH's forked JVM, because the results of this run would be invalid. */
    @Override
    public void reportFailure(StorageException failure) {
        System.err.println("storage failed in the background: " + failure);
        Runtime.getRuntime().halt(1);
    }

    @Override
    public void observe(Timing timing, long nanos) {}
}
