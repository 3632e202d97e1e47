package io.quorate.benchmarks.storage;

import io.quorate.benchmarks.config.StorageOptions;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.StorageResults;
import io.quorate.benchmarks.timing.Histogram;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Benchmarks a Raft log against a baseline: a C program that writes the same number of bytes to a
 * zero-filled file with pwrite and fdatasync. The two alternate in every round, because disk speed
 * varies from minute to minute.
 */
public final class RaftLogBenchmark {
    private static final int[] BATCH_SIZES = {1, 10, 100};

    /** Pairs of appends in flight and entries per append. The Raft loop appends in batches. */
    private static final int[][] GROUP_COMMIT_CASES = {
        {1, 1}, {10, 1}, {100, 1}, {1000, 1}, {4, 25}, {4, 250}, {10, 100}
    };

    /** Small, so that the log and the baseline see the same disk conditions within a round. */
    private static final int APPENDS_PER_ROUND = 200;

    private static final int GROUP_COMMIT_APPENDS = 1_500;
    private static final int RETAINED_ENTRIES = 20_000;

    /** Approximate size of a WAL record without its payload. */
    private static final int RECORD_OVERHEAD_BYTES = 36;

    private final StorageOptions options;
    private final StorageResults results = new StorageResults();
    private final byte[] payload;

    private RaftLogBenchmark(StorageOptions options) {
        this.options = options;
        payload = new byte[options.valueBytes()];
        new Random(7).nextBytes(payload);
    }

    public static StorageResults run(StorageOptions options)
            throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory(options.directory(), "log-");
        try {
            return new RaftLogBenchmark(options).measure(directory);
        } finally {
            ServerProcess.deleteRecursively(directory);
        }
    }

    private StorageResults measure(Path directory) throws IOException, InterruptedException {
        Optional<Path> baselineExecutable = compileBaseline(directory);
        Path logDirectory = Files.createDirectory(directory.resolve("log"));
        try (var storage =
                BenchmarkStorageEnv.forPlugin(
                        options.backend(), options.settings(), logDirectory)) {
            measure(storage, directory, baselineExecutable);
            long start = System.nanoTime();
            RaftLog log = storage.openLog();
            results.addElapsedMillis("open ms", start);
            results.addMebibytes("disk MiB", BenchmarkStorageEnv.directorySize(logDirectory));
            log.close();
        }
        return results;
    }

    private void measure(
            BenchmarkStorageEnv storage, Path directory, Optional<Path> baselineExecutable)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        RaftLog log = storage.openLog();
        log.append(entries(1, 1), new HardState(1, 0, 0)).join();
        results.addElapsedMillis("open and first append ms", start);
        appendSequentially(
                log,
                100,
                GROUP_COMMIT_APPENDS); // warms up the JIT compiler and grows segments to full size
        if (baselineExecutable.isPresent()) {
            runBaseline(baselineExecutable.get(), directory, 1); // creates the baseline's file
        }
        for (int batchSize : BATCH_SIZES) {
            List<Double> ratios = new ArrayList<>();
            long bestNanos = Long.MAX_VALUE;
            long bestBaselineNanos = Long.MAX_VALUE;
            for (int round = 0; round < options.rounds(); round++) {
                long logNanos = appendSequentially(log, batchSize, APPENDS_PER_ROUND);
                bestNanos = Math.min(bestNanos, logNanos);
                if (baselineExecutable.isEmpty()) continue;
                long baselineNanos =
                        runBaseline(baselineExecutable.get(), directory, batchSize).quantile(0.5);
                bestBaselineNanos = Math.min(bestBaselineNanos, baselineNanos);
                ratios.add((double) baselineNanos / logNanos);
            }
            results.add("batch " + batchSize + " p50 us", bestNanos / 1e3);
            if (ratios.isEmpty()) continue;
            results.add("batch " + batchSize + " C baseline p50 us", bestBaselineNanos / 1e3);
            results.add(
                    "batch " + batchSize + " baseline/Quorate best",
                    (double) bestBaselineNanos / bestNanos);
            results.add("batch " + batchSize + " baseline/Quorate median", median(ratios));
        }
        for (int[] groupCommitCase : GROUP_COMMIT_CASES) {
            measureGroupCommit(
                    storage,
                    log,
                    groupCommitCase[0],
                    groupCommitCase[1],
                    baselineExecutable,
                    directory);
        }
        log.close();
    }

    /**
     * Appends one batch at a time, waiting for each fsync, and returns the median latency in
     * nanoseconds.
     */
    private long appendSequentially(RaftLog log, int batchSize, int count) {
        Histogram latencies = new Histogram();
        for (int i = 0; i < count; i++) {
            List<LogEntry> entries = entries(log.lastIndex() + 1, batchSize);
            long sentNanos = System.nanoTime();
            log.append(entries, null).join();
            latencies.record(System.nanoTime() - sentNanos);
            compactIfLarge(log);
        }
        return latencies.quantile(0.5);
    }

    /**
     * Measures group commit with a fixed number of appends in flight. Compares the mean time per
     * fsync cycle with the baseline's pwrite and fdatasync of the same number of bytes.
     */
    private void measureGroupCommit(
            BenchmarkStorageEnv storage,
            RaftLog log,
            int maxInFlight,
            int batchSize,
            Optional<Path> baselineExecutable,
            Path directory)
            throws IOException, InterruptedException {
        List<Double> rates = new ArrayList<>();
        List<Double> entriesPerSync = new ArrayList<>();
        List<Double> ioFractions = new ArrayList<>();
        List<Double> ratios = new ArrayList<>();
        int appends = GROUP_COMMIT_APPENDS * Math.min(maxInFlight, 40) / batchSize + 200;
        int count = appends * batchSize;
        for (int round = 0; round < options.rounds(); round++) {
            // Allocated in advance: on two cores, collecting the caller's garbage would slow down
            // the log.
            List<List<LogEntry>> batches = batches(log.lastIndex() + 1, appends, batchSize);
            long syncsBefore = storage.logSyncs();
            long nanosBefore = storage.logIoNanos();
            long start = System.nanoTime();
            appendPipelined(log, maxInFlight, batches);
            double nanos = System.nanoTime() - start;
            double syncs = storage.logSyncs() - syncsBefore;
            rates.add(count / nanos * 1e9);
            entriesPerSync.add(count / syncs);
            ioFractions.add((storage.logIoNanos() - nanosBefore) / nanos);
            if (baselineExecutable.isEmpty()) continue;
            double baselineNanos =
                    runBaseline(
                                    baselineExecutable.get(),
                                    directory,
                                    (int) Math.round(count / syncs))
                            .mean();
            ratios.add(baselineNanos / (nanos / syncs));
        }
        String name = maxInFlight + " x " + batchSize;
        results.add(name + " entries/s", median(rates));
        results.add(name + " entries/fsync", median(entriesPerSync));
        results.add(name + " share of time in write and fsync", median(ioFractions));
        if (!ratios.isEmpty()) results.add(name + " baseline/Quorate", median(ratios));
    }

    private List<List<LogEntry>> batches(long from, int appends, int batchSize) {
        List<List<LogEntry>> batches = new ArrayList<>(appends);
        for (int i = 0; i < appends; i++) {
            batches.add(List.copyOf(entries(from + (long) i * batchSize, batchSize)));
        }
        return batches;
    }

    private void appendPipelined(RaftLog log, int maxInFlight, List<List<LogEntry>> batches) {
        Queue<CompletableFuture<Void>> inFlight = new ArrayDeque<>(maxInFlight);
        int sentCount = 0;
        for (List<LogEntry> entries : batches) {
            if (inFlight.size() == maxInFlight) inFlight.remove().join();
            inFlight.add(log.append(entries, null));
            if (sentCount++ % 64 == 0) compactIfLarge(log);
        }
        inFlight.forEach(CompletableFuture::join);
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().skip(values.size() / 2).findFirst().orElseThrow();
    }

    private static void compactIfLarge(RaftLog log) {
        long durableIndex = log.durableIndex();
        if (durableIndex - log.baseIndex() < 2 * RETAINED_ENTRIES) return;
        log.append(List.of(), new HardState(1, 0, durableIndex)).join();
        log.compact(durableIndex - RETAINED_ENTRIES);
    }

    private List<LogEntry> entries(long from, int count) {
        List<LogEntry> entries = new ArrayList<>(count);
        for (long i = from; i < from + count; i++) entries.add(new LogEntry(i, 1, 0, payload));
        return entries;
    }

    private static Optional<Path> compileBaseline(Path directory)
            throws IOException, InterruptedException {
        Path source = directory.resolve("fdatasync_baseline.c");
        try (var resource = RaftLogBenchmark.class.getResourceAsStream("fdatasync_baseline.c")) {
            Files.copy(resource, source);
        }
        Path executable = directory.resolve("fdatasync_baseline");
        try {
            Process compiler =
                    new ProcessBuilder("cc", "-O2", "-o", executable.toString(), source.toString())
                            .inheritIO()
                            .start();
            if (compiler.waitFor() == 0) return Optional.of(executable);
        } catch (IOException e) {
            System.err.println(
                    "no C compiler found (" + e.getMessage() + "); skipping the baseline");
        }
        return Optional.empty();
    }

    private Histogram runBaseline(Path executable, Path directory, int batchSize)
            throws IOException, InterruptedException {
        int bytes = batchSize * (options.valueBytes() + RECORD_OVERHEAD_BYTES);
        Process process =
                new ProcessBuilder(
                                executable.toString(),
                                directory.resolve("baseline").toString(),
                                Integer.toString(bytes),
                                Integer.toString(APPENDS_PER_ROUND))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        Histogram latencies = new Histogram();
        try (var lines = process.inputReader(StandardCharsets.US_ASCII)) {
            lines.lines().forEach(line -> latencies.record(Long.parseLong(line)));
        }
        if (process.waitFor() != 0) throw new IOException("the C baseline program failed");
        return latencies;
    }
}
