package io.quorate.etcdctl.command.check;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Keys;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.HttpUrl;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DefragmentRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.connection.RpcException;
import io.quorate.etcdctl.util.KeyRanges;
import io.quorate.etcdctl.util.Signals;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** The {@code check perf} and {@code check datascale} commands. */
public final class CheckCommands {
    private static final int PERF_DURATION_SECONDS = 60;
    private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(30);
    private static final String MEMORY_METRIC = "process_resident_memory_bytes";

    /** The check fails at or below this fraction of the target write rate. */
    private static final double MIN_THROUGHPUT_RATIO = 0.9;

    private static final double MAX_LATENCY_SECONDS = 0.5;
    private static final double MAX_STDDEV_SECONDS = 0.1;

    private CheckCommands() {}

    public static Command command() {
        return Command.parent(
                "check <subcommand>",
                "commands for checking properties of the etcd cluster. Use `etcdctl check --help`"
                        + " to see subcommands",
                "commands for checking properties of the etcd cluster",
                MigrationCheck.command(),
                Command.leaf(
                        "perf [options]",
                        "Check the performance of the etcd cluster",
                        CheckCommands::runPerfCheck,
                        workloadFlags(
                                "The performance check's workload model. Accepted workloads:"
                                        + " s(small), m(medium), l(large), xl(xLarge). Different"
                                        + " workload models use different configurations in terms"
                                        + " of number of clients and expected throughput.",
                                "/etcdctl-check-perf/",
                                "The prefix for writing the performance check's keys.",
                                "small",
                                "medium",
                                "large",
                                "xLarge")),
                Command.leaf(
                                "datascale [options]",
                                "Check the memory usage of holding data for different workloads on"
                                        + " a given server endpoint.",
                                CheckCommands::runDatascaleCheck,
                                workloadFlags(
                                        "The datascale check's workload model. Accepted workloads:"
                                                + " s(small), m(medium), l(large), xl(xLarge)",
                                        "/etcdctl-check-datascale/",
                                        "The prefix for writing the datascale check's keys."))
                        .withDescription(
                                "If no endpoint is provided, localhost will be used. If multiple"
                                        + " endpoints are provided, first endpoint will be used."));
    }

    private static Flag[] workloadFlags(
            String loadUsage, String defaultPrefix, String prefixUsage, String... loadChoices) {
        return new Flag[] {
            Flag.of("load", FlagType.STRING, "s", loadUsage).withChoices(loadChoices),
            Flag.of("prefix", FlagType.STRING, defaultPrefix, prefixUsage),
            Flag.bool("auto-compact", "Compact storage with last revision after test is finished."),
            Flag.bool("auto-defrag", "Defragment storage after test is finished.")
        };
    }

    /**
     * The workload sizes of {@code --load}. Each has a number of connections (with one request in
     * flight per connection), a target write rate for {@code perf}, and the number of keys that
     * {@code datascale} writes.
     */
    private enum Workload {
        SMALL(50, 150, 10_000),
        MEDIUM(200, 1_000, 100_000),
        LARGE(500, 8_000, 1_000_000),
        X_LARGE(1_000, 15_000, 3_000_000);

        private final int clientCount;
        private final int writesPerSecond;
        private final int keyCount;

        Workload(int clientCount, int writesPerSecond, int keyCount) {
            this.clientCount = clientCount;
            this.writesPerSecond = writesPerSecond;
            this.keyCount = keyCount;
        }

        static Workload of(FlagValues flags) {
            String name = flags.getString("load");
            return switch (name) {
                case "s", "small" -> SMALL;
                case "m", "medium" -> MEDIUM;
                case "l", "large" -> LARGE;
                case "xl", "xLarge" -> X_LARGE;
                default ->
                        throw new ExitException(
                                ExitException.BAD_FEATURE, "unknown load option " + name);
            };
        }
    }

    // ---- shared by perf and datascale

    /** Supplies puts to concurrent clients. An empty result stops the client. */
    private interface PutSource {
        Optional<PutRequest> next();
    }

    private static RequestStats runPuts(
            CommandContext context, Workload workload, PutSource putSource, Runnable afterEachPut) {
        RequestStats stats = new RequestStats();
        List<EtcdctlClient> clients = new ArrayList<>();
        for (int i = 0; i < workload.clientCount; i++) clients.add(context.connectWithoutTimeout());
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
            for (EtcdctlClient client : clients) {
                executor.execute(() -> runPuts(client, putSource, stats, afterEachPut));
            }
        }
        clients.forEach(EtcdctlClient::close);
        return stats;
    }

    private static void runPuts(
            EtcdctlClient client, PutSource putSource, RequestStats stats, Runnable afterEachPut) {
        for (Optional<PutRequest> put = putSource.next(); put.isPresent(); put = putSource.next()) {
            long start = System.nanoTime();
            try {
                client.delegate().call(KVGrpc.getPutMethod(), put.get());
                stats.recordSuccess((System.nanoTime() - start) / 1e9);
            } catch (StatusRuntimeException e) {
                stats.recordFailure(new RpcException(e.getStatus()).getMessage());
            }
            afterEachPut.run();
        }
    }

    private static void requireEmptyPrefix(EtcdctlClient client, String prefix, String quote) {
        ByteString key = KeyRanges.fromLatin1(prefix);
        RangeRequest request =
                RangeRequest.newBuilder()
                        .setKey(key)
                        .setRangeEnd(Keys.prefixEnd(key))
                        .setLimit(1)
                        .build();
        if (client.read(KVGrpc.getRangeMethod(), request).getKvsCount() > 0) {
            throw new ExitException(
                    ExitException.INVALID_INPUT,
                    "prefix "
                            + GoFormat.quote(prefix)
                            + " has keys. Delete with "
                            + quote
                            + "etcdctl del --prefix "
                            + prefix
                            + quote
                            + " first");
        }
    }

    /** Returns a fixed-length random key under the prefix. */
    private static ByteString randomKey(
            ByteString prefix, int suffixLength, SplittableRandom random) {
        byte[] suffix = new byte[suffixLength];
        long number = random.nextLong(Long.MAX_VALUE);
        for (int i = 0; number != 0; i++) {
            suffix[i] = (byte) (number & 0x7f | 0x80);
            number >>>= 7;
        }
        return prefix.concat(ByteString.copyFrom(suffix));
    }

    private static DeleteRangeResponse deletePrefix(EtcdctlClient client, String prefix) {
        ByteString key = KeyRanges.fromLatin1(prefix);
        return client.write(
                KVGrpc.getDeleteRangeMethod(),
                DeleteRangeRequest.newBuilder()
                        .setKey(key)
                        .setRangeEnd(Keys.prefixEnd(key))
                        .build());
    }

    private static void compact(EtcdctlClient client, long revision, Terminal terminal) {
        terminal.println("Compacting with revision " + revision);
        client.write(
                KVGrpc.getCompactMethod(),
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
        terminal.println("Compacted with revision " + revision);
    }

    private static void defragment(CommandContext context) {
        for (String endpoint : context.endpoints()) {
            context.terminal().println("Defragmenting " + GoFormat.quote(endpoint));
            try (EtcdctlClient memberClient = context.connectToMember(endpoint)) {
                memberClient.write(
                        MaintenanceGrpc.getDefragmentMethod(),
                        DefragmentRequest.getDefaultInstance());
            }
            context.terminal().println("Defragmented " + GoFormat.quote(endpoint));
        }
    }

    private static EtcdctlClient connectWithCleanupTimeout(CommandContext context) {
        ClientConfig config = context.config();
        return new EtcdctlClient(
                config.toBuilder().callTimeout(CLEANUP_TIMEOUT).build(),
                context.terminal(),
                CommandContext.CLIENT_LOGGER_NAME);
    }

    /** Prints the failed requests by error message, and returns whether there were any. */
    private static boolean printFailures(RequestStats.Summary summary, Terminal terminal) {
        if (summary.failures().isEmpty()) return false;
        terminal.println("FAIL: too many errors");
        summary.failures()
                .forEach((reason, count) ->
                        terminal.println("FAIL: ERROR(" + reason + ") -> " + count));
        return true;
    }

    private static String formatDecimal(int decimalPlaces, double value) {
        return String.format(Locale.ROOT, "%." + decimalPlaces + "f", value);
    }

    // ---- perf

    /** Supplies puts at a fixed rate for one minute. */
    private static final class RateLimitedPuts implements PutSource {
        private final ByteString prefix;
        private final ByteString value = ByteString.copyFrom(new byte[1024]);
        private final long intervalNanos;
        private final long endNanos;
        private final AtomicBoolean interrupted;
        private final SplittableRandom random = new SplittableRandom();
        private long nextNanos = System.nanoTime();

        RateLimitedPuts(String prefix, Workload workload, AtomicBoolean interrupted) {
            this.prefix = KeyRanges.fromLatin1(prefix);
            this.intervalNanos = 1_000_000_000L / workload.writesPerSecond;
            this.endNanos = nextNanos + Duration.ofSeconds(PERF_DURATION_SECONDS).toNanos();
            this.interrupted = interrupted;
        }

        @Override
        public Optional<PutRequest> next() {
            long dueNanos;
            ByteString key;
            synchronized (this) {
                // The rate is an upper bound, so do not burst to make up for lost time.
                nextNanos = Math.max(nextNanos + intervalNanos, System.nanoTime() - intervalNanos);
                dueNanos = nextNanos;
                key = randomKey(prefix, 256, random);
            }
            while (dueNanos - System.nanoTime() > 0) {
                if (interrupted.get() || dueNanos - endNanos >= 0) return Optional.empty();
                LockSupport.parkNanos(dueNanos - System.nanoTime());
            }
            if (interrupted.get() || System.nanoTime() - endNanos >= 0) return Optional.empty();
            return Optional.of(PutRequest.newBuilder().setKey(key).setValue(value).build());
        }
    }

    private static void runPerfCheck(Invocation invocation) {
        Workload workload = Workload.of(invocation.flags());
        String prefix = invocation.flags().getString("prefix");
        CommandContext context = CommandContext.create(invocation);
        Terminal terminal = invocation.terminal();
        AtomicBoolean interrupted = new AtomicBoolean();
        Signals.onTermination(() -> interrupted.set(true));
        try (EtcdctlClient client = connectWithCleanupTimeout(context)) {
            requireEmptyPrefix(client, prefix, "'");
            ProgressBar bar = new ProgressBar(terminal, PERF_DURATION_SECONDS);
            Thread ticker = Thread.ofVirtual().start(() -> tickEverySecond(bar));
            RequestStats.Summary summary =
                    runPuts(
                                    context,
                                    workload,
                                    new RateLimitedPuts(prefix, workload, interrupted),
                                    () -> {})
                            .summary();
            ticker.interrupt();
            bar.finish();
            cleanUp(client, prefix, invocation.flags().getBoolean("auto-compact"), terminal);
            if (invocation.flags().getBoolean("auto-defrag")) defragment(context);
            printVerdict(summary, workload, terminal);
        }
    }

    private static void tickEverySecond(ProgressBar bar) {
        try {
            for (int second = 0; second < PERF_DURATION_SECONDS; second++) {
                Thread.sleep(Duration.ofSeconds(1));
                bar.step();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static void cleanUp(
            EtcdctlClient client, String prefix, boolean autoCompact, Terminal terminal) {
        long revision;
        try {
            revision = deletePrefix(client, prefix).getHeader().getRevision();
        } catch (RpcException e) {
            terminal.println(
                    "FAIL: Cleanup failed during key deletion: ERROR(" + e.getMessage() + ")");
            return;
        }
        if (autoCompact) compact(client, revision, terminal);
    }

    private static void printVerdict(
            RequestStats.Summary summary, Workload workload, Terminal terminal) {
        boolean passed = !printFailures(summary, terminal);
        int writesPerSecond = (int) summary.requestsPerSecond() + 1;
        if (summary.requestsPerSecond() / workload.writesPerSecond <= MIN_THROUGHPUT_RATIO) {
            terminal.println("FAIL: Throughput too low: " + writesPerSecond + " writes/s");
            passed = false;
        } else {
            terminal.println("PASS: Throughput is " + writesPerSecond + " writes/s");
        }
        String maxLatency = formatDecimal(6, summary.maxLatencySeconds()) + "s";
        if (summary.maxLatencySeconds() > MAX_LATENCY_SECONDS) {
            terminal.println("Slowest request took too long: " + maxLatency);
            passed = false;
        } else {
            terminal.println("PASS: Slowest request took " + maxLatency);
        }
        String stddev = formatDecimal(6, summary.stddevSeconds()) + "s";
        if (summary.stddevSeconds() > MAX_STDDEV_SECONDS) {
            terminal.println("Stddev too high: " + stddev);
            passed = false;
        } else {
            terminal.println("PASS: Stddev is " + stddev);
        }
        terminal.println(passed ? "PASS" : "FAIL");
        if (!passed) throw ExitException.silently(ExitException.ERROR);
    }

    // ---- datascale

    private static void runDatascaleCheck(Invocation invocation) {
        Workload workload = Workload.of(invocation.flags());
        String prefix = invocation.flags().getString("prefix");
        CommandContext context = CommandContext.create(invocation);
        Terminal terminal = invocation.terminal();
        String endpoint = context.endpoints().getFirst();
        try (EtcdctlClient client = context.connectWithoutTimeout()) {
            requireEmptyPrefix(client, prefix, "");
            double memoryBefore = residentMemoryOrExit(context, endpoint, "before");
            terminal.println(
                    "Start data scale check for work load ["
                            + workload.keyCount
                            + " key-value pairs, 1024 bytes per key-value, "
                            + workload.clientCount
                            + " concurrent clients].");
            terminal.flush();
            RequestStats.Summary summary = writeKeys(context, workload, prefix);
            double memoryAfter = residentMemoryOrExit(context, endpoint, "after");
            long revision = deletePrefix(client, prefix).getHeader().getRevision();
            if (invocation.flags().getBoolean("auto-compact")) compact(client, revision, terminal);
            if (invocation.flags().getBoolean("auto-defrag")) defragment(context);
            if (printFailures(summary, terminal)) throw ExitException.silently(ExitException.ERROR);
            terminal.println(
                    "PASS: Approximate system memory used : "
                            + formatDecimal(2, (memoryAfter - memoryBefore) / (1024 * 1024))
                            + " MB.");
        }
    }

    private static RequestStats.Summary writeKeys(
            CommandContext context, Workload workload, String prefix) {
        ByteString keyPrefix = KeyRanges.fromLatin1(prefix);
        ByteString value = ByteString.copyFrom(new byte[512]);
        AtomicLong remainingKeys = new AtomicLong(workload.keyCount);
        SplittableRandom random = new SplittableRandom();
        PutSource putSource =
                () -> {
                    if (remainingKeys.getAndDecrement() <= 0) return Optional.empty();
                    ByteString key;
                    synchronized (random) {
                        key = randomKey(keyPrefix, 512, random);
                    }
                    return Optional.of(PutRequest.newBuilder().setKey(key).setValue(value).build());
                };
        ProgressBar bar = new ProgressBar(context.terminal(), workload.keyCount);
        RequestStats stats = runPuts(context, workload, putSource, bar::step);
        bar.finish();
        return stats.summary();
    }

    /**
     * Returns the member's resident memory in bytes, from its metrics.
     *
     * @param phase "before" or "after", for the error message
     */
    private static double residentMemoryOrExit(
            CommandContext context, String endpoint, String phase) {
        try {
            Optional<Double> bytes = fetchResidentMemory(context, endpoint);
            if (bytes.isPresent()) return bytes.get();
            context.terminal().println("could not find: " + MEMORY_METRIC);
        } catch (IOException | InvalidValueException e) {
            context.terminal()
                    .println(
                            "fetch error: "
                                    + Latin1Strings.encodeUtf8(String.valueOf(e.getMessage())));
        }
        context.terminal()
                .println(
                        "FAIL: Could not read "
                                + MEMORY_METRIC
                                + " "
                                + phase
                                + " the put operations.");
        throw ExitException.silently(ExitException.ERROR);
    }

    private static Optional<Double> fetchResidentMemory(CommandContext context, String endpoint)
            throws IOException {
        String baseUrl = endpoint.contains("://") ? endpoint : "http://" + endpoint;
        HttpUrl url = HttpUrl.parse(Latin1Strings.decodeUtf8(baseUrl));
        TlsLayer tls =
                context.config()
                        .tls()
                        .map(tlsConfig -> TlsLayer.of(tlsConfig::context, tlsConfig.serverName()))
                        .orElse(TlsLayer.DEFAULT);
        Duration timeout = Duration.ofSeconds(30);
        try (var client = new HttpClient(tls, timeout, 1)) {
            return client.send(url.origin(), Request.of("GET", url.resolve("/metrics"), timeout))
                    .text()
                    .lines()
                    .filter(line -> line.startsWith(MEMORY_METRIC))
                    .findFirst()
                    .map(line ->
                            Double.parseDouble(line.substring(MEMORY_METRIC.length()).strip()));
        }
    }
}
