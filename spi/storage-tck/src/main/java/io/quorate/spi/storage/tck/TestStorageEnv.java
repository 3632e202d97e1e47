package io.quorate.spi.storage.tck;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.NioFileIo;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.LongAdder;

/**
 * The environment that tests open stores with: {@code
 * provider.openLog(StorageTesting.env(directory))}. Immutable but for what it records.
 */
public final class TestStorageEnv implements StorageEnv {
    private final Path directory;
    private final FileIo io;
    private final Map<String, String> settings;
    private final List<StorageException> reportedFailures = new CopyOnWriteArrayList<>();
    private final Map<Timing, LongAdder> observed = new ConcurrentHashMap<>();

    private TestStorageEnv(Path directory, FileIo io, Map<String, String> settings) {
        this.directory = directory;
        this.io = io;
        this.settings = settings;
    }

    /** The real file system and default settings, in a directory that exists. */
    public static TestStorageEnv forDirectory(Path directory) {
        return new TestStorageEnv(directory, new NioFileIo(), Map.of());
    }

    /** The same on another disk. */
    public TestStorageEnv withFileIo(FileIo disk) {
        return new TestStorageEnv(directory, disk, settings);
    }

    /** The same with one more setting. */
    public TestStorageEnv with(String key, String value) {
        Map<String, String> merged = new TreeMap<>(settings);
        merged.put(key, value);
        return new TestStorageEnv(directory, io, merged);
    }

    /** The same with these settings too. */
    public TestStorageEnv with(Map<String, String> added) {
        Map<String, String> merged = new TreeMap<>(settings);
        merged.putAll(added);
        return new TestStorageEnv(directory, io, merged);
    }

    /** What the store reported outside a call. */
    public List<StorageException> reportedFailures() {
        return reportedFailures;
    }

    /** How often something was timed. */
    public long observationCount(Timing timing) {
        LongAdder count = observed.get(timing);
        return count == null ? 0 : count.sum();
    }

    @Override
    public Path directory() {
        return directory;
    }

    @Override
    public FileIo io() {
        return io;
    }

    @Override
    public Settings settings() {
        return new Settings("storage under test", settings);
    }

    @Override
    public Executor background() {
        return ForkJoinPool.commonPool();
    }

    @Override
    public void reportFailure(StorageException failure) {
        reportedFailures.add(failure);
    }

    @Override
    public void observe(Timing timing, long nanos) {
        observed.computeIfAbsent(timing, ignored -> new LongAdder()).increment();
    }
}
