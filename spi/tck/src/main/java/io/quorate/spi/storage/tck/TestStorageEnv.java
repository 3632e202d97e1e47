package io.quorate.spi.storage.tck;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.toolkit.NioFileIo;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.LongAdder;

/**
 * A {@link StorageEnv} for tests, used as in {@code
 * provider.openLog(TestStorageEnv.forDirectory(directory))}. Its configuration is immutable; it
 * records reported failures, timings and the settings that were read. Thread-safe, except for
 * {@link #settings()}.
 */
public final class TestStorageEnv implements StorageEnv {
    private final Path directory;
    private final FileIo io;
    private final Map<String, String> settings;
    private final Settings pluginSettings;
    private final OptionalLong memoryBudgetBytes;
    private final List<StorageException> reportedFailures = new CopyOnWriteArrayList<>();
    private final Map<Timing, LongAdder> observationCounts = new ConcurrentHashMap<>();

    private TestStorageEnv(
            Path directory,
            FileIo io,
            Map<String, String> settings,
            OptionalLong memoryBudgetBytes) {
        this.directory = directory;
        this.io = io;
        this.settings = settings;
        this.pluginSettings = new Settings("storage under test", settings);
        this.memoryBudgetBytes = memoryBudgetBytes;
    }

    /**
     * Returns an environment for an existing directory, with the real file system and default
     * settings.
     */
    public static TestStorageEnv forDirectory(Path directory) {
        return new TestStorageEnv(directory, new NioFileIo(), Map.of(), OptionalLong.empty());
    }

    /** Returns a copy that uses the given file system. */
    public TestStorageEnv withFileIo(FileIo disk) {
        return new TestStorageEnv(directory, disk, settings, memoryBudgetBytes);
    }

    /** Returns a copy with an additional setting. */
    public TestStorageEnv with(String key, String value) {
        Map<String, String> mergedSettings = new TreeMap<>(settings);
        mergedSettings.put(key, value);
        return new TestStorageEnv(directory, io, mergedSettings, memoryBudgetBytes);
    }

    /** Returns a copy with additional settings. */
    public TestStorageEnv with(Map<String, String> added) {
        Map<String, String> mergedSettings = new TreeMap<>(settings);
        mergedSettings.putAll(added);
        return new TestStorageEnv(directory, io, mergedSettings, memoryBudgetBytes);
    }

    /** Returns a copy with the given {@linkplain #memoryBudgetBytes() memory budget}. */
    public TestStorageEnv withMemoryBudget(long bytes) {
        return new TestStorageEnv(directory, io, settings, OptionalLong.of(bytes));
    }

    /** Returns the failures that were passed to {@link #reportFailure}. */
    public List<StorageException> reportedFailures() {
        return reportedFailures;
    }

    /** Returns the number of durations that were recorded for an operation. */
    public long observationCount(Timing timing) {
        LongAdder count = observationCounts.get(timing);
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
        return pluginSettings;
    }

    @Override
    public long memoryBudgetBytes() {
        return memoryBudgetBytes.orElse(StorageEnv.super.memoryBudgetBytes());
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
        observationCounts.computeIfAbsent(timing, ignored -> new LongAdder()).increment();
    }
}
