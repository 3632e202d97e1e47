package io.quorate.e2e.fault;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchGrpc;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Many memory-intensive loads that run at the same time against one member. The member may delay or
 * reject their requests. The history is compacted regularly. An instance runs only once.
 */
final class OverloadWorkload {
    static final String LEASE_RENEWAL = "lease renewal";
    static final String LIST = "list of 60 MB";
    static final String LARGE_PUT = "put of 1 MiB";

    private static final PrefixData SMALL_VALUES = new PrefixData("key/", 100_000, 100);
    private static final PrefixData LISTED = new PrefixData("list/", 6_000, 10_000);
    private static final PrefixData DELETED = new PrefixData("delete/", 1_400, 100_000);
    private static final PrefixData LARGE_VALUES = new PrefixData("large/", 64, 1 << 20);
    private static final PrefixData UNCHANGED = new PrefixData("idle/", 0, 1);

    private static final int IDLE_CONNECTIONS = 2_000;

    /** With the other loads, about what the fips plugin can hold in 512 MiB. */
    private static final int IDLE_TLS_CONNECTIONS = 800;

    private static final int INITIAL_WRITERS = 4;
    private static final int LEASES = 10;
    private static final int LEASE_TTL_SECONDS = 10;
    private static final int DEADLINE_SECONDS = 60;
    private static final byte[] V2_VALUE = formBody(80_000);
    private static final byte[] V2_LARGE_VALUE = formBody(9_000_000);

    /** The keepalive stream, used for a single renewal. */
    private static final MethodDescriptor<LeaseKeepAliveRequest, LeaseKeepAliveResponse> RENEW =
            LeaseGrpc.getLeaseKeepAliveMethod().toBuilder()
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .build();

    /** One iteration of a client's loop. */
    private interface Operation {
        void run(int client) throws IOException;
    }

    /** How often the operation of a load has completed and failed. */
    record Counts(AtomicInteger completed, AtomicInteger failed) {}

    private final OverloadTarget target;

    /** Platform threads: a virtual thread that reads a large response would delay the others. */
    private final ExecutorService clients = Executors.newCachedThreadPool();

    private final Map<String, Counts> countsByLoad = new LinkedHashMap<>();
    private final Set<String> loggedFailures = ConcurrentHashMap.newKeySet();
    private volatile long endNanos;

    /** The revision that the next compaction uses, and from which unsynced watchers start. */
    private volatile long oldRevision = 1;

    /** The revision of the last write to the prefix that is watched and deleted. */
    private volatile long lastWrittenRevision;

    OverloadWorkload(OverloadTarget target) {
        this.target = target;
    }

    /** Writes the initial data, runs all loads for some time, and returns their counts by name. */
    Map<String, Counts> run(Duration duration) throws Exception {
        write(LISTED);
        write(SMALL_VALUES);
        List<DiscardingCall> idleWatches = new ArrayList<>();
        try (clients) {
            int idleConnections = target.usesTls() ? IDLE_TLS_CONNECTIONS : IDLE_CONNECTIONS;
            for (int i = 0; i < idleConnections; i++) {
                idleWatches.add(watch(UNCHANGED, 0));
                idleWatches.getLast().skipMessage();
            }
            for (int id = 1; id <= LEASES; id++) {
                var grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(LEASE_TTL_SECONDS);
                call(0, LeaseGrpc.getLeaseGrantMethod(), grant.build());
            }
            endNanos = System.nanoTime() + duration.toNanos();
            startLoads();
        } finally {
            for (DiscardingCall watch : idleWatches) watch.close();
        }
        return countsByLoad;
    }

    /** Returns the member's status. */
    StatusResponse status() {
        return call(0, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }

    private void write(PrefixData data) throws InterruptedException, ExecutionException {
        List<Callable<TxnResponse>> writes = new ArrayList<>();
        for (int i = 0; i < data.txnCount(); i++) {
            int group = i;
            writes.add(() -> call(group, KVGrpc.getTxnMethod(), data.writeRequest(group)));
        }
        try (ExecutorService writers = Executors.newFixedThreadPool(INITIAL_WRITERS)) {
            for (Future<TxnResponse> write : writers.invokeAll(writes)) write.get();
        }
    }

    private void startLoads() {
        start(LEASE_RENEWAL, LEASES, LEASE_TTL_SECONDS * 1000 / 3, client -> renew(client + 1));
        start(LIST, 16, 2_000, _ -> list());
        start("delete of 140 MB with prev_kv", 1, 2_000, _ -> writeAndDelete());
        start("prev_kv watcher of that delete", 1, 0, _ -> watchDelete());
        start(LARGE_PUT, LARGE_VALUES.keys(), 10_000, this::putLargeValue);
        start("unsynced watcher", 100, 1_000, _ -> watchFromOldRevision());
        start("write Txn with 100 ranges", 1, 5_000, _ -> txnWithRanges());
        start("v2 overwrite of 80 kB", 1, 20, _ -> putV2(V2_VALUE));
        start("oversized v2 body, always rejected", 32, 10_000, _ -> putV2(V2_LARGE_VALUE));
        start("compaction", 1, 10_000, _ -> compact());
        start("status", 1, 1_000, _ -> status());
    }

    /** Starts clients that each repeat an operation, with a pause after it, until the end time. */
    private void start(String load, int clientCount, int pauseMillis, Operation operation) {
        Counts counts = new Counts(new AtomicInteger(), new AtomicInteger());
        countsByLoad.put(load, counts);
        for (int i = 0; i < clientCount; i++) {
            int client = i;
            clients.execute(() -> {
                do {
                    try {
                        operation.run(client);
                        counts.completed.incrementAndGet();
                    } catch (IOException | RuntimeException e) {
                        counts.failed.incrementAndGet();
                        logOnce(load + " failed: " + e);
                        pause(500);
                    }
                    pause(pauseMillis);
                } while (isRunning());
            });
        }
    }

    /** Prints a failure, unless an earlier one differs only in its numbers. */
    private void logOnce(String failure) {
        if (loggedFailures.add(failure.replaceAll("\\d", ""))) System.out.println(failure);
    }

    private boolean isRunning() {
        return System.nanoTime() - endNanos < 0;
    }

    /** Paces a client. The pause ends early at the end time. */
    private void pause(long millis) {
        long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        for (long now = System.nanoTime();
                now - until < 0 && isRunning();
                now = System.nanoTime()) {
            LockSupport.parkNanos(Math.min(until - now, endNanos - now));
        }
    }

    private void renew(long leaseId) {
        call(0, RENEW, LeaseKeepAliveRequest.newBuilder().setID(leaseId).build());
    }

    private void list() throws IOException {
        requireLargeResponse(KVGrpc.getRangeMethod(), LISTED.listRequest(0), LISTED.bytes());
    }

    /** Retries rejected writes, as a client would, so that the deletion is always reached. */
    private void writeAndDelete() throws IOException {
        for (int group = 0; group < DELETED.txnCount(); ) {
            try {
                TxnResponse response = call(1, KVGrpc.getTxnMethod(), DELETED.writeRequest(group));
                lastWrittenRevision = response.getHeader().getRevision();
                group++;
            } catch (StatusRuntimeException e) {
                if (!isRunning()) throw e;
                pause(100);
            }
        }
        requireLargeResponse(
                KVGrpc.getDeleteRangeMethod(), DELETED.deleteRequest(), DELETED.bytes());
    }

    /** Reads events until it has received those of a deletion. */
    private void watchDelete() throws IOException {
        try (DiscardingCall watch = watch(DELETED, 0)) {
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
        call(client, KVGrpc.getPutMethod(), LARGE_VALUES.putRequest(client));
    }

    /** Starts a watch in the past, reads its first events, and then stalls. */
    private void watchFromOldRevision() throws IOException {
        long startRevision = oldRevision;
        try (DiscardingCall watch = watch(DELETED, startRevision)) {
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
        requireLargeResponse(KVGrpc.getTxnMethod(), txn.build(), 100L * 200 * LISTED.valueBytes());
    }

    private void putV2(byte[] body) throws IOException {
        HttpURLConnection connection = target.newHttpRequest("/v2/keys/overload");
        connection.setRequestMethod("PUT");
        connection.setRequestProperty("Content-Type", "application/x-www-form-urlencoded");
        connection.setFixedLengthStreamingMode(body.length);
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
        var compaction = CompactionRequest.newBuilder().setRevision(oldRevision).build();
        var read =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("0"))
                        .setCountOnly(true)
                        .setSerializable(true)
                        .build();
        oldRevision = call(0, KVGrpc.getRangeMethod(), read).getHeader().getRevision();
        call(0, KVGrpc.getCompactMethod(), compaction);
    }

    private DiscardingCall watch(PrefixData data, long startRevision) throws IOException {
        return target.startCall(WatchGrpc.getWatchMethod(), data.watchRequest(startRevision));
    }

    /** Sends a request on one of the shared connections. */
    private <Q, R> R call(int connection, MethodDescriptor<Q, R> method, Q request) {
        var options = CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
        return ClientCalls.blockingUnaryCall(target.channel(connection), method, options, request);
    }

    /** Sends a request on a new connection, and checks the size of the response. */
    private void requireLargeResponse(MethodDescriptor<?, ?> method, Message request, long minBytes)
            throws IOException {
        try (DiscardingCall call = target.startCall(method, request)) {
            long bytes = call.skipMessage();
            if (bytes < minBytes) {
                throw new IOException(
                        "the response has " + bytes + " bytes, expected more than " + minBytes);
            }
        }
    }
}
