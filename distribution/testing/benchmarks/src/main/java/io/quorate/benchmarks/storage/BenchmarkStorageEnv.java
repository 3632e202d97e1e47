package io.quorate.benchmarks.storage;

import static java.util.Objects.requireNonNull;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.NioFileIo;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Opens a storage plugin on real files, as the server does.
 *
 * <p>If the plugin reports a background failure, {@link #close} throws, because the results of that
 * run are invalid.
 */
public final class BenchmarkStorageEnv implements StorageEnv, AutoCloseable {
    private final StorageProvider provider;
    private final Map<String, String> settings;
    private final Path directory;
    private final LongAdder logSyncs = new LongAdder();
    private final LongAdder logIoNanos = new LongAdder();
    private final ExecutorService backgroundExecutor =
            Executors.newThreadPerTaskExecutor(
                    Thread.ofPlatform().daemon().name("background-", 0).factory());
    private final AtomicReference<StorageException> backgroundFailure = new AtomicReference<>();

    /**
     * Creates an environment for a plugin.
     *
     * @param settings the plugin's settings
     * @param directory an existing directory for the plugin's files
     */
    public BenchmarkStorageEnv(
            StorageProvider provider, Map<String, String> settings, Path directory) {
        this.provider = provider;
        this.settings = settings;
        this.directory = directory;
    }

    /** Creates an environment for the plugin with this name on the module path. */
    static BenchmarkStorageEnv forPlugin(
            String name, Map<String, String> settings, Path directory) {
        List<StorageProvider> providers =
                ServiceLoader.load(StorageProvider.class).stream()
                        .map(ServiceLoader.Provider::get)
                        .toList();
        StorageProvider provider =
                providers.stream()
                        .filter(candidate -> candidate.name().equals(name))
                        .findAny()
                        .orElseThrow(() ->
                                new IllegalArgumentException(
                                        "unknown storage plugin \""
                                                + name
                                                + "\"; found: "
                                                + providerNames(providers)));
        return new BenchmarkStorageEnv(provider, settings, directory);
    }

    private static String providerNames(List<StorageProvider> providers) {
        return providers.stream()
                .map(StorageProvider::name)
                .sorted()
                .collect(Collectors.joining(", "));
    }

    public StateStore openState() {
        return provider.openState(this);
    }

    public RaftLog openLog() {
        return provider.openLog(this);
    }

    /**
     * Returns the total size in bytes of the files under a directory, ignoring files deleted
     * concurrently.
     */
    static long directorySize(Path directory) {
        try (Stream<Path> paths = Files.list(directory)) {
            long sum = 0;
            for (Path path : paths.toList()) {
                sum += Files.isDirectory(path) ? directorySize(path) : sizeOrZero(path);
            }
            return sum;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long sizeOrZero(Path file) throws IOException {
        try {
            return Files.size(file);
        } catch (NoSuchFileException deletedConcurrently) {
            return 0;
        }
    }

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
        return new Settings("storage " + provider.name(), settings);
    }

    @Override
    public Executor background() {
        return backgroundExecutor;
    }

    @Override
    public void reportFailure(StorageException failure) {
        if (!backgroundFailure.compareAndSet(null, failure)) {
            requireNonNull(backgroundFailure.get()).addSuppressed(failure);
        }
    }

    /**
     * Waits for background tasks to finish. Call it after the stores are closed.
     *
     * @throws IllegalStateException if a store reported a background failure
     */
    @Override
    public void close() {
        backgroundExecutor.close();
        StorageException failure = backgroundFailure.get();
        if (failure != null) {
            throw new IllegalStateException(
                    "storage failed in the background, so the results are invalid: "
                            + failure.getMessage(),
                    failure);
        }
    }

    @Override
    public void observe(Timing timing, long nanos) {
        if (timing == Timing.LOG_FSYNC) logSyncs.increment();
        if (timing != Timing.STATE_COMMIT) logIoNanos.add(nanos);
    }

    /** Returns the total time that the log has spent in write and fsync, in nanoseconds. */
    long logIoNanos() {
        return logIoNanos.sum();
    }

    /** Returns the number of log fsyncs so far. */
    long logSyncs() {
        return logSyncs.sum();
    }
}
