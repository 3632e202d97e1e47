package io.quorate.e2e.kv;

import static org.junit.jupiter.api.Assertions.fail;

import com.google.protobuf.ByteString;

import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.e2e.framework.ApiOperation;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.CanonicalResponse;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.OperationGenerator;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Sends the same random requests to Quorate and etcd, and compares every response field by field
 * after normalization by {@link CanonicalResponse}.
 *
 * <p>{@code -Dseed=N} replays a run, {@code -Doperations=N} sets its length, and {@code
 * -Dreference=FILE} selects another reference server.
 */
@Tag("ci")
final class RandomDifferentialIT {
    private static final int OPERATIONS = Integer.getInteger("operations", 2_000);
    private static final int CHECKPOINT_INTERVAL = 2_000;
    private static final int CHECKPOINT_READS = 10;
    private static final int MAX_CONCURRENT_READS = 16;
    private static final int HISTORY_SIZE = 12;

    @RegisterExtension final Members members = Members.perTest();

    private final Deque<String> recentExchanges = new ArrayDeque<>();

    /**
     * Response counts by request type and status, which reveal a run that consisted mostly of
     * errors.
     */
    private final Map<String, Integer> outcomeCounts = new TreeMap<>();

    private long seed;
    private int completedCount;

    @Test
    @Tag("KV-01")
    @Tag("KV-09")
    @Tag("KV-11")
    @Tag("KV-16")
    @Tag("KV-32")
    @Tag("KV-38")
    @Tag("TX-01")
    @Tag("TX-09")
    @Tag("TX-10")
    @Tag("SE-14")
    void randomRequestsGetSameResponsesAsEtcd() throws Exception {
        compareRandomRequests(false);
    }

    /** Also uses leases, and compares the events of a watch on the whole key space. */
    @Test
    @Tag("SE-08")
    void randomRequestsWithLeasesProduceSameEventsAsEtcd() throws Exception {
        compareRandomRequests(true);
    }

    private void compareRandomRequests(boolean useLeases) throws Exception {
        seed = Long.getLong("seed", System.nanoTime());
        System.out.println("random differential: -Dseed=" + seed + " -Doperations=" + OPERATIONS);
        Member quorate = members.start("quorate", Binaries.quorate());
        Member etcd = members.start("etcd", referenceExecutable());
        try (EtcdClient quorateClient = new EtcdClient(quorate);
                EtcdClient etcdClient = new EtcdClient(etcd)) {
            compareRandomRequests(quorateClient, etcdClient, useLeases);
        }
    }

    private static java.nio.file.Path referenceExecutable() {
        String override = System.getProperty("reference", "");
        return override.isEmpty() ? Binaries.etcd37() : java.nio.file.Path.of(override);
    }

    private void compareRandomRequests(EtcdClient quorate, EtcdClient etcd, boolean useLeases)
            throws Exception {
        Watcher quorateWatcher = new Watcher();
        Watcher etcdWatcher = new Watcher();
        if (useLeases) {
            quorateWatcher.start(quorate);
            etcdWatcher.start(etcd);
        }
        OperationGenerator generator = new OperationGenerator(seed, useLeases);
        List<ApiOperation> batch = new ArrayList<>();
        for (int i = 0; i < OPERATIONS; i++) {
            ApiOperation next = generator.next();
            batch.add(next);
            // Reads are sent concurrently; a write is sent alone, after the pending reads.
            if (next.isReadOnly() && batch.size() < MAX_CONCURRENT_READS) continue;
            if (!next.isReadOnly()) {
                sendAndCompare(quorate, etcd, generator, batch.subList(0, batch.size() - 1));
                batch.subList(0, batch.size() - 1).clear();
            }
            sendAndCompare(quorate, etcd, generator, batch);
            batch.clear();
            if (completedCount / CHECKPOINT_INTERVAL
                    != (completedCount - 1) / CHECKPOINT_INTERVAL) {
                compareKeySpace(quorate, etcd, generator);
            }
        }
        sendAndCompare(quorate, etcd, generator, batch);
        compareKeySpace(quorate, etcd, generator);
        if (useLeases) {
            PutRequest lastPut = PutRequest.newBuilder().setKey(Watcher.LAST_KEY).build();
            sendAndCompare(quorate, etcd, generator, List.of(new ApiOperation.Put(lastPut)));
            assertSameEvents(quorateWatcher.events(), etcdWatcher.events());
        }
        System.out.println("responses: " + outcomeCounts);
    }

    /** Sends the operations concurrently and compares the responses. */
    private void sendAndCompare(
            EtcdClient quorate,
            EtcdClient etcd,
            OperationGenerator generator,
            List<ApiOperation> operations) {
        List<CompletableFuture<CanonicalResponse>> quorateResponses = new ArrayList<>();
        List<CompletableFuture<CanonicalResponse>> etcdResponses = new ArrayList<>();
        for (ApiOperation operation : operations) {
            quorateResponses.add(CanonicalResponse.send(quorate, operation));
            etcdResponses.add(CanonicalResponse.send(etcd, operation));
        }
        for (int i = 0; i < operations.size(); i++) {
            ApiOperation operation = operations.get(i);
            CanonicalResponse expected =
                    CanonicalResponse.await(etcdResponses.get(i), "etcd", operation);
            CanonicalResponse actual =
                    CanonicalResponse.await(quorateResponses.get(i), "Quorate", operation);
            recordExchange(operation, expected);
            if (!actual.equals(expected)) failOnMismatch(expected, actual);
            generator.observe(operation, expected);
            completedCount++;
        }
    }

    /** Compares the whole key space and its hash, at the current and at earlier revisions. */
    private void compareKeySpace(
            EtcdClient quorate, EtcdClient etcd, OperationGenerator generator) {
        List<ApiOperation> reads = new ArrayList<>();
        for (int i = 0; i < CHECKPOINT_READS; i++) {
            long revision = i == 0 ? 0 : generator.hashableRevision();
            ByteString zero = ByteString.copyFrom(new byte[] {0});
            reads.add(
                    new ApiOperation.Range(
                            RangeRequest.newBuilder()
                                    .setKey(zero)
                                    .setRangeEnd(zero)
                                    .setRevision(revision)
                                    .build()));
            reads.add(
                    new ApiOperation.HashKv(
                            HashKVRequest.newBuilder().setRevision(revision).build()));
        }
        int savedCompletedCount = completedCount;
        sendAndCompare(quorate, etcd, generator, reads);
        completedCount = savedCompletedCount;
    }

    private void recordExchange(ApiOperation operation, CanonicalResponse response) {
        String kind = operation.getClass().getSimpleName() + " " + response.code();
        outcomeCounts.merge(kind, 1, Integer::sum);
        recentExchanges.addLast(
                "%s { %s }%n    -> %s"
                        .formatted(
                                operation.getClass().getSimpleName(),
                                truncate(CanonicalResponse.format(operation.request())),
                                truncate(response.toString())));
        if (recentExchanges.size() > HISTORY_SIZE) recentExchanges.removeFirst();
    }

    private void failOnMismatch(CanonicalResponse expected, CanonicalResponse actual) {
        fail(
                "the response to the last of these requests differs; replay with -Dseed=%d%n%s%nexpected: %s%nactual:   %s"
                        .formatted(
                                seed,
                                String.join(System.lineSeparator(), recentExchanges),
                                truncate(expected.toString()),
                                truncate(actual.toString())));
    }

    private static String truncate(String text) {
        return text.length() < 4000 ? text : text.substring(0, 4000) + "…";
    }

    private void assertSameEvents(List<String> quorate, List<String> etcd) {
        for (int i = 0; i < Math.min(quorate.size(), etcd.size()); i++) {
            if (quorate.get(i).equals(etcd.get(i))) continue;
            fail(
                    "event %d differs; replay with -Dseed=%d%nexpected: %s%nactual:   %s"
                            .formatted(i, seed, etcd.get(i), quorate.get(i)));
        }
        if (quorate.size() != etcd.size()) {
            fail("%d events instead of %d, seed %d".formatted(quorate.size(), etcd.size(), seed));
        }
    }

    /** Watches the whole key space from revision 1. */
    private static final class Watcher implements StreamObserver<WatchResponse> {
        /** The key whose event ends the watch. No generated request uses it. */
        static final ByteString LAST_KEY = ByteString.copyFromUtf8("the last key");

        private final List<String> events = new ArrayList<>();
        private final CompletableFuture<List<String>> result = new CompletableFuture<>();

        void start(EtcdClient client) {
            ByteString zero = ByteString.copyFrom(new byte[] {0});
            client.watch
                    .watch(this)
                    .onNext(
                            WatchRequest.newBuilder()
                                    .setCreateRequest(
                                            WatchCreateRequest.newBuilder()
                                                    .setKey(zero)
                                                    .setRangeEnd(zero)
                                                    .setStartRevision(1))
                                    .build());
        }

        List<String> events() throws Exception {
            return result.get(60, TimeUnit.SECONDS);
        }

        @Override
        public void onNext(WatchResponse response) {
            if (response.getCanceled()) {
                result.completeExceptionally(
                        new AssertionError("canceled: " + CanonicalResponse.format(response)));
            }
            for (var event : response.getEventsList()) {
                events.add(CanonicalResponse.format(event));
                if (event.getKv().getKey().equals(LAST_KEY)) result.complete(events);
            }
        }

        @Override
        public void onError(Throwable cause) {
            result.completeExceptionally(cause);
        }

        @Override
        public void onCompleted() {
            result.completeExceptionally(new AssertionError("the watch stream ended"));
        }
    }
}
