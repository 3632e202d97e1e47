package io.quorate.benchmarks.storage;

import com.google.protobuf.ByteString;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DefragmentRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.RequestLoop;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.StorageOptions;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.StorageResults;
import io.quorate.benchmarks.timing.Histogram;
import io.quorate.benchmarks.timing.Sleep;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * Benchmarks a whole member with many keys: puts, gets, ranges, deleting 90% of the keys,
 * compaction under load, defragmentation, and restart time on the resulting data.
 */
public final class MemberBenchmark {
    private static final int CONNECTIONS = 8;
    private static final int RANGE_KEYS = 1_000;
    private static final int KEYS_PER_DELETE = 90; // Out of every 100 consecutive keys.
    private static final int MAX_READS = 200_000;

    /** One burst every 250 ms gives 2,000 puts per second. */
    private static final int PUTS_PER_BURST = 500;

    private static final long BURST_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final StorageOptions options;
    private final StorageResults results = new StorageResults();
    private final ServerProcess.Member member = ServerProcess.Member.allocate(1).getFirst();

    private MemberBenchmark(StorageOptions options) {
        this.options = options;
    }

    public static StorageResults run(StorageOptions options) throws IOException {
        Path directory = Files.createTempDirectory(options.directory(), "member-");
        try {
            return new MemberBenchmark(options).measure(directory);
        } finally {
            ServerProcess.deleteRecursively(directory);
        }
    }

    private StorageResults measure(Path directory) throws IOException {
        try (ServerProcess server = startServer(directory);
                GrpcConnections connections =
                        new GrpcConnections(server.clientPort(), CONNECTIONS)) {
            measureRequests(
                    connections, "put", options.keys(), options.clients(), this::putRequest);
            recordMemoryAndDisk(server, directory, "after put");
            measureRequests(
                    connections,
                    "get",
                    Math.min(MAX_READS, options.keys()),
                    options.clients(),
                    this::getRequest);
            measureRanges(connections);
            if (options.includeDeletes()) deleteAndReclaim(server, directory, connections);
        }
        long start = System.nanoTime();
        try (ServerProcess server = startServer(directory);
                GrpcConnections connections = new GrpcConnections(server.clientPort(), 1)) {
            Rpcs.call(connections.channelFor(0), Rpcs.RANGE, getRequest(0));
            results.addElapsedMillis("restart to first response ms", start);
            results.addMebibytes("RSS after restart MiB", server.residentBytes());
        }
        return results;
    }

    private void deleteAndReclaim(ServerProcess server, Path directory, GrpcConnections connections)
            throws IOException {
        measureDeletes(connections);
        measureCompaction(connections);
        recordMemoryAndDisk(server, directory, "after compaction");
        long start = System.nanoTime();
        Rpcs.callAsync(
                        connections.channelFor(0),
                        Rpcs.DEFRAGMENT,
                        DefragmentRequest.getDefaultInstance().toByteArray())
                .join();
        results.addElapsedMillis("defragment ms", start);
        recordMemoryAndDisk(server, directory, "after defragment");
    }

    private ServerProcess startServer(Path directory) throws IOException {
        ServerProcess server =
                new ServerProcess(
                        options.server()
                                .orElseThrow(() ->
                                        new IllegalArgumentException(
                                                "the member command requires --server NAME=FILE")),
                        List.of("--quota-backend-bytes=34359738368"),
                        member,
                        directory);
        server.awaitReady();
        return server;
    }

    private void recordMemoryAndDisk(ServerProcess server, Path directory, String phase)
            throws IOException {
        results.addMebibytes("RSS " + phase + " MiB", server.residentBytes());
        Path memberDirectory = directory.resolve("data/member");
        Path bboltDirectory = memberDirectory.resolve("snap");
        Path stateDirectory =
                Files.exists(bboltDirectory) ? bboltDirectory : memberDirectory.resolve("state");
        results.addMebibytes(
                "state on disk " + phase + " MiB",
                BenchmarkStorageEnv.directorySize(stateDirectory));
    }

    private void measureRanges(GrpcConnections connections) {
        int count = 500;
        long start = System.nanoTime();
        RequestLoop loop =
                new RequestLoop(
                        connections,
                        Rpcs.RANGE,
                        count,
                        16,
                        i ->
                                rangeRequest(
                                        new SplittableRandom(i)
                                                .nextInt(options.keys() - RANGE_KEYS)));
        Histogram latencies = loop.run();
        results.addRate("range keys/s", (long) count * RANGE_KEYS, start);
        results.addLatencies("range of " + RANGE_KEYS, latencies);
    }

    private void measureDeletes(GrpcConnections connections) {
        long start = System.nanoTime();
        long requests = options.keys() / 100;
        Histogram latencies =
                new RequestLoop(
                                connections,
                                Rpcs.DELETE,
                                requests,
                                16,
                                i ->
                                        DeleteRangeRequest.newBuilder()
                                                .setKey(key(i * 100))
                                                .setRangeEnd(key(i * 100 + KEYS_PER_DELETE))
                                                .build()
                                                .toByteArray())
                        .run();
        results.addRate("delete keys/s", requests * KEYS_PER_DELETE, start);
        results.addLatencies("delete of " + KEYS_PER_DELETE, latencies);
    }

    /**
     * Measures put latency before and during a physical compaction to the current revision, at a
     * rate that every server can sustain. A final compaction leaves all servers with the same data.
     */
    private void measureCompaction(GrpcConnections connections) {
        results.addLatencies("put before compaction", runPuts(connections, 20_000));
        long start = System.nanoTime();
        CompletableFuture<byte[]> compaction = compact(connections);
        Histogram latenciesDuringCompaction = new Histogram();
        long nextBurstNanos = start;
        do {
            Sleep.until(nextBurstNanos);
            latenciesDuringCompaction.add(runPuts(connections, PUTS_PER_BURST));
            nextBurstNanos += BURST_INTERVAL_NANOS;
        } while (!compaction.isDone());
        compaction.join();
        results.addElapsedMillis("compaction ms", start);
        results.addLatencies("put during compaction", latenciesDuringCompaction);
        compact(connections).join();
    }

    private Histogram runPuts(GrpcConnections connections, int count) {
        int clients = Math.min(16, options.clients());
        return new RequestLoop(connections, Rpcs.PUT, count, clients, this::putRequest).run();
    }

    private static CompletableFuture<byte[]> compact(GrpcConnections connections) {
        return Rpcs.callAsync(
                connections.channelFor(0),
                Rpcs.COMPACT,
                CompactionRequest.newBuilder()
                        .setRevision(Rpcs.revision(connections.channelFor(0), false))
                        .setPhysical(true)
                        .build()
                        .toByteArray());
    }

    private void measureRequests(
            GrpcConnections connections,
            String name,
            long count,
            int clients,
            LongFunction<byte[]> requestFactory) {
        long start = System.nanoTime();
        MethodDescriptor<byte[], byte[]> method = name.equals("put") ? Rpcs.PUT : Rpcs.RANGE;
        Histogram latencies =
                new RequestLoop(connections, method, count, clients, requestFactory).run();
        results.addRate(name + "/s", count, start);
        results.addLatencies(name, latencies);
    }

    private byte[] putRequest(long i) {
        byte[] value = new byte[options.valueBytes()];
        SplittableRandom random = new SplittableRandom(i);
        random.nextBytes(value);
        return PutRequest.newBuilder()
                .setKey(key(i))
                .setValue(ByteString.copyFrom(value))
                .build()
                .toByteArray();
    }

    private byte[] getRequest(long i) {
        return getRequest(new SplittableRandom(i).nextInt(options.keys()));
    }

    private static byte[] getRequest(int key) {
        return RangeRequest.newBuilder().setKey(key(key)).build().toByteArray();
    }

    private static byte[] rangeRequest(int from) {
        return RangeRequest.newBuilder()
                .setKey(key(from))
                .setRangeEnd(key(from + RANGE_KEYS))
                .build()
                .toByteArray();
    }

    private static ByteString key(long i) {
        String key = String.format(Locale.ROOT, "key-%012d", i);
        return ByteString.copyFrom(key, StandardCharsets.US_ASCII);
    }
}
