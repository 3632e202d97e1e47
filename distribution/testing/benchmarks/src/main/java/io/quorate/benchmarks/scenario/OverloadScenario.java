package io.quorate.benchmarks.scenario;

import com.google.protobuf.ByteString;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.benchmarks.client.DiscardingCall;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.Loopback;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.MemorySampler;
import io.quorate.benchmarks.process.SelfSignedCertificate;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.report.Report.Metric;
import io.quorate.benchmarks.timing.Sleep;
import io.quorate.benchmarks.workload.PrefixData;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs many memory-intensive workloads at the same time, all against one follower, and then kills
 * and restarts the cluster. Requests may be delayed or rejected, but no member should exit, no
 * election should occur and no lease should expire. The history is compacted regularly, so the
 * scenario fails if the cluster raises NOSPACE.
 */
public final class OverloadScenario {

    private static final PrefixData LISTED = new PrefixData("list/", 6_000, 10_000);
    private static final PrefixData DELETED = new PrefixData("delete/", 1_400, 100_000);
    private static final PrefixData LARGE_VALUES = new PrefixData("large/", 64, 1 << 20);
    private static final PrefixData UNCHANGED = new PrefixData("idle/", 0, 1);

    private static final int IDLE_CONNECTIONS = 2_000;

    /** With the other workloads, about what the fips plugin can hold in 512 MiB. */
    private static final int IDLE_TLS_CONNECTIONS = 800;

    private static final int LEASES = 10;
    private static final int LEASE_TTL_SECONDS = 10;
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final byte[] V2_VALUE = formBody(80_000);
    private static final byte[] V2_LARGE_VALUE = formBody(9_000_000);

    /** One iteration of a client's loop. */
    private interface Operation {
        void run(int client) throws IOException;
    }

    private record Counts(AtomicInteger completed, AtomicInteger failed) {}

    private final int port;
    private final GrpcConnections connections;
    private volatile long endNanos;

    /** Platform threads: a virtual thread that reads a large response would delay the others. */
    private final ExecutorService clients = Executors.newCachedThreadPool();

    private final Map<String, Counts> countsByWorkload = new LinkedHashMap<>();
    private final Set<Long> lostLeases = ConcurrentHashMap.newKeySet();
    private final Set<String> loggedFailures = ConcurrentHashMap.newKeySet();

    /** The revision that the next compaction uses, and from which unsynced watchers start. */
    private volatile long oldRevision = 1;

    /** The revision of the last write to the prefix that is watched and deleted. */
    private volatile long lastWrittenRevision;

    private final AtomicLong slowestRenewalNanos = new AtomicLong();
    private final AtomicLong peakBytesInUse = new AtomicLong();
    private final AtomicLong peakBytesOnDisk = new AtomicLong();

    private OverloadScenario(int port, GrpcConnections connections) {
        this.port = port;
        this.connections = connections;
    }

    public static void measure(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        Path directory = Files.createTempDirectory(options.directory(), "benchmark-");
        try {
            measure(
                    options,
                    server.name(),
                    report,
                    options.usesTls()
                            ? ServerCluster.withTls(
                                    options, server, SelfSignedCertificate.generate(directory))
                            : ServerCluster.plaintext(options, server));
        } finally {
            ServerProcess.deleteRecursively(directory);
        }
    }

    private static void measure(
            BenchmarkOptions options, String name, Report report, ServerCluster cluster)
            throws IOException {
        try (cluster;
                MemorySampler memory = new MemorySampler(cluster)) {
            int port = cluster.process((cluster.awaitLeader() + 1) % cluster.size()).clientPort();
            try (GrpcConnections connections = new GrpcConnections(port, 8)) {
                Channel channel = connections.channelFor(0);
                LISTED.write(connections);
                new PrefixData("key/", options.keys(), 100).write(connections);
                long term = Rpcs.status(channel).getRaftTerm();

                var scenario = new OverloadScenario(port, connections);
                scenario.run(options);
                scenario.countsByWorkload.forEach((workload, counts) -> {
                    Report.Results results = report.resultsOf(name, workload, "");
                    results.add(Metric.COMPLETED, counts.completed.get());
                    results.add(Metric.FAILED, counts.failed.get());
                });
                report.resultsOf(name, "lease renewal", "")
                        .add(Metric.MAX, scenario.slowestRenewalNanos.get() / 1e3);
                Report.Results overload = report.resultsOf(name, "overload", "");
                memory.addTo(overload);
                overload.addBytes(Metric.PEAK_IN_USE, scenario.peakBytesInUse.get());
                overload.addBytes(Metric.PEAK_ON_DISK, scenario.peakBytesOnDisk.get());
                if (cluster.allAlive()) {
                    StatusResponse status = Rpcs.status(channel);
                    requireNoSpaceAlarmAbsent(status);
                    overload.add(Metric.LOST_LEASES, scenario.lostLeases.size());
                    overload.add(Metric.ELECTIONS, status.getRaftTerm() - term);
                }
            }
            measureRestart(cluster, memory, report.resultsOf(name, "restart", ""));
        }
    }

    /** Kills all members and starts them again. */
    private static void measureRestart(
            ServerCluster cluster, MemorySampler memory, Report.Results results) {
        long start = System.nanoTime();
        try {
            cluster.killAndRestartAll();
            results.add(Metric.MILLIS, (System.nanoTime() - start) / 1e6);
        } catch (IOException e) {
            System.err.println(e.getMessage());
        }
        memory.addTo(results);
    }

    /** Nothing disarms an alarm, so the final status shows any that was raised. */
    private static void requireNoSpaceAlarmAbsent(StatusResponse status) throws IOException {
        if (status.getErrorsList().stream().anyMatch(error -> error.contains("NOSPACE"))) {
            throw new IOException("the cluster raised NOSPACE: " + status.getErrorsList());
        }
    }

    /** Runs all workloads until the end time. */
    private void run(BenchmarkOptions options) throws IOException {
        List<DiscardingCall> idleWatches = new ArrayList<>();
        try (clients) {
            for (int i = 0;
                    i < (options.usesTls() ? IDLE_TLS_CONNECTIONS : IDLE_CONNECTIONS);
                    i++) {
                idleWatches.add(
                        new DiscardingCall(
                                port, Rpcs.WATCH, UNCHANGED.watchRequest(0), TIMEOUT_MILLIS));
                idleWatches.getLast().skipMessage();
            }
            for (int id = 1; id <= LEASES; id++) {
                var grant =
                        LeaseGrantRequest.newBuilder().setID(id).setTTL(LEASE_TTL_SECONDS).build();
                Rpcs.call(connections.channelFor(0), Rpcs.LEASE_GRANT, grant.toByteArray());
            }
            endNanos = System.nanoTime() + options.duration().toNanos();
            start(
                    "lease renewal",
                    LEASES,
                    LEASE_TTL_SECONDS * 1000 / 3,
                    client -> renewLease(client + 1));
            start("list of 60 MB", 16, 2_000, _ -> list());
            start("delete of 140 MB with prev_kv", 1, 2_000, _ -> writeAndDelete());
            start("prev_kv watcher of that delete", 1, 0, _ -> watchDelete());
            start("put of 1 MiB", LARGE_VALUES.keys(), 10_000, this::putLargeValue);
            start("unsynced watcher", 100, 1_000, _ -> watchFromOldRevision());
            start("write Txn with 100 ranges", 1, 5_000, _ -> txnWithRanges());
            start("v2 overwrite of 80 kB", 1, 20, _ -> putV2(V2_VALUE));
            start("oversized v2 body, always rejected", 32, 10_000, _ -> putV2(V2_LARGE_VALUE));
            start("compaction", 1, 10_000, _ -> compact());
            start("status", 1, 1_000, _ -> sampleSize());
        } finally {
            for (DiscardingCall watch : idleWatches) watch.close();
        }
    }

    private void start(String workload, int clientCount, int pauseMillis, Operation operation) {
        Counts counts = new Counts(new AtomicInteger(), new AtomicInteger());
        countsByWorkload.put(workload, counts);
        for (int i = 0; i < clientCount; i++) {
            int client = i;
            clients.execute(() -> {
                do {
                    try {
                        operation.run(client);
                        counts.completed.incrementAndGet();
                    } catch (IOException | RuntimeException e) {
                        counts.failed.incrementAndGet();
                        String failure = workload + " failed: " + e;
                        if (loggedFailures.add(failure.replaceAll("\\d", ""))) {
                            System.err.println(failure);
                        }
                        pause(500);
                    }
                    pause(pauseMillis);
                } while (isRunning());
            });
        }
    }

    private boolean isRunning() {
        return System.nanoTime() - endNanos < 0;
    }

    private void pause(long millis) {
        Sleep.millis(Math.min(millis, (endNanos - System.nanoTime()) / 1_000_000 + 1));
    }

    private void renewLease(long id) throws IOException {
        byte[] request = LeaseKeepAliveRequest.newBuilder().setID(id).build().toByteArray();
        long start = System.nanoTime();
        byte[] response = Rpcs.call(connections.channelFor(0), Rpcs.LEASE_KEEP_ALIVE, request);
        slowestRenewalNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
        if (LeaseKeepAliveResponse.parseFrom(response).getTTL() <= 0) lostLeases.add(id);
    }

    private void list() throws IOException {
        requireSize(call(Rpcs.RANGE, LISTED.listRequest(0).toByteArray()), LISTED.bytes());
    }

    /** Retries rejected writes, as a client would, so that the deletion is always reached. */
    private void writeAndDelete() throws IOException {
        for (long group = 0; group * DELETED.keysPerTxn() < DELETED.keys(); ) {
            try {
                byte[] response =
                        Rpcs.call(connections.channelFor(1), Rpcs.TXN, DELETED.writeRequest(group));
                lastWrittenRevision = TxnResponse.parseFrom(response).getHeader().getRevision();
                group++;
            } catch (StatusRuntimeException e) {
                if (!isRunning()) throw e;
                pause(100);
            }
        }
        requireSize(call(Rpcs.DELETE, DELETED.deleteRequest()), DELETED.bytes());
    }

    /** Reads events until it has received those of a deletion. */
    private void watchDelete() throws IOException {
        try (var watch =
                new DiscardingCall(port, Rpcs.WATCH, DELETED.watchRequest(0), TIMEOUT_MILLIS)) {
            watch.skipMessage();
            long size;
            do {
                size = watch.skipMessage();
                if (size < DELETED.valueBytes()) {
                    throw new IOException("the watcher fell behind and was compacted");
                }
            } while (size < DELETED.bytes());
        }
    }

    private void putLargeValue(int client) {
        Rpcs.call(connections.channelFor(client), Rpcs.PUT, LARGE_VALUES.putRequest(client));
    }

    /** Starts a watch in the past, reads its first events, and then stalls. */
    private void watchFromOldRevision() throws IOException {
        long startRevision = oldRevision;
        try (var watch =
                new DiscardingCall(
                        port, Rpcs.WATCH, DELETED.watchRequest(startRevision), TIMEOUT_MILLIS)) {
            watch.skipMessage();
            try {
                watch.skipMessage();
            } catch (SocketTimeoutException e) {
                // No event is due while the writer reads its response, or after it has finished.
                if (lastWrittenRevision >= startRevision) throw e;
            }
            pause(10_000);
        }
    }

    private void txnWithRanges() throws IOException {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("txn"));
        var txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put));
        for (int i = 0; i < 100; i++) {
            txn.addSuccess(RequestOp.newBuilder().setRequestRange(LISTED.listRequest(200)));
        }
        requireSize(call(Rpcs.TXN, txn.build().toByteArray()), 100L * 200 * LISTED.valueBytes());
    }

    private void putV2(byte[] body) throws IOException {
        URI uri = URI.create(Loopback.url(port) + "/v2/keys/overload");
        var connection = (HttpURLConnection) uri.toURL().openConnection();
        connection.setRequestMethod("PUT");
        connection.setRequestProperty("Content-Type", "application/x-www-form-urlencoded");
        connection.setFixedLengthStreamingMode(body.length);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        connection.setDoOutput(true);
        try (OutputStream out = connection.getOutputStream()) {
            out.write(body);
        }
        int status = connection.getResponseCode();
        try (InputStream in =
                status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            if (in != null) in.transferTo(OutputStream.nullOutputStream());
        }
        if (status >= 400) throw new IOException("HTTP status " + status);
    }

    private static byte[] formBody(int valueBytes) {
        return ("value=" + "x".repeat(valueBytes)).getBytes(StandardCharsets.US_ASCII);
    }

    /** Compacts to the revision of the previous iteration, as Kubernetes does. */
    private void compact() {
        Channel channel = connections.channelFor(0);
        long compactRevision = oldRevision;
        oldRevision = Rpcs.revision(channel);
        Rpcs.call(
                channel,
                Rpcs.COMPACT,
                CompactionRequest.newBuilder().setRevision(compactRevision).build().toByteArray());
    }

    private void sampleSize() {
        StatusResponse status = Rpcs.status(connections.channelFor(0));
        peakBytesInUse.accumulateAndGet(status.getDbSizeInUse(), Math::max);
        peakBytesOnDisk.accumulateAndGet(status.getDbSize(), Math::max);
    }

    /** Sends a request on a new connection, and returns the size of the response. */
    private long call(MethodDescriptor<byte[], byte[]> method, byte[] request) throws IOException {
        try (var call = new DiscardingCall(port, method, request, TIMEOUT_MILLIS)) {
            return call.skipMessage();
        }
    }

    private static void requireSize(long bytes, long minBytes) throws IOException {
        if (bytes < minBytes) {
            throw new IOException(
                    "the response has " + bytes + " bytes, expected more than " + minBytes);
        }
    }
}
