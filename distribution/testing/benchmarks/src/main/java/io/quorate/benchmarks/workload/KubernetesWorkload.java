package io.quorate.benchmarks.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.benchmarks.client.ChannelPool;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.RequestLoop;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.client.StreamingCall;
import io.quorate.benchmarks.timing.Histogram;

import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Simulates a Kubernetes API server: compare-and-swap updates on the mod revision that read the
 * object on a mismatch, single-object reads, paginated namespace lists, and one watch on all
 * objects.
 *
 * <p>The mix is 65% updates, 33% reads and 2% lists of up to 500 objects. Each client updates its
 * own objects, so almost all updates succeed; the first update of each object fails and returns its
 * revision. Event latency is measured from the time the update was sent.
 */
final class KubernetesWorkload implements Workload {
    private static final String PREFIX = "/registry/pods/";
    private static final int NAMESPACES = 10;
    private static final int PAGE_SIZE = 500;
    private static final int UPDATE_PERCENT = 65;
    private static final int READ_PERCENT = 33;

    private final LoadProfile profile;
    private final AtomicLongArray modRevisions;
    private final AtomicLongArray sentNanos;
    private final Histogram eventLatencies = new Histogram();
    private volatile boolean measuring;

    KubernetesWorkload(LoadProfile profile) {
        this.profile = profile;
        modRevisions = new AtomicLongArray(profile.keys());
        sentNanos = new AtomicLongArray(profile.keys());
    }

    @Override
    public void start(ChannelPool channels, CompletableFuture<Void> failed) {
        new RequestLoop(
                        channels,
                        Rpcs.PUT,
                        profile.keys(),
                        Math.min(profile.keys(), 64),
                        i -> putRequest((int) i).toByteArray())
                .run();
        ByteString prefix = ByteString.copyFromUtf8(PREFIX);
        StreamingCall watch =
                new StreamingCall(
                        channels.channelFor(0),
                        GrpcConnections.bidiStreamingMethod(
                                WatchGrpc.getWatchMethod().getFullMethodName()),
                        this::onWatchResponse,
                        failed);
        watch.send(
                WatchRequest.newBuilder()
                        .setCreateRequest(
                                WatchCreateRequest.newBuilder()
                                        .setKey(prefix)
                                        .setRangeEnd(Rpcs.prefixEnd(prefix)))
                        .build()
                        .toByteArray());
    }

    private void onWatchResponse(byte[] message) {
        if (!measuring) return;
        long now = System.nanoTime();
        try {
            for (Event event : WatchResponse.parseFrom(message).getEventsList()) {
                ByteString key = event.getKv().getKey();
                int index =
                        Integer.parseInt(
                                key.substring(key.size() - profile.keyBytes()).toStringUtf8());
                synchronized (eventLatencies) {
                    eventLatencies.record(Math.max(0, now - sentNanos.get(index)));
                }
            }
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void setMeasuring(boolean measuring) {
        this.measuring = measuring;
    }

    @Override
    public Map<String, Histogram> additionalLatencies() {
        Histogram copy = new Histogram();
        synchronized (eventLatencies) {
            copy.add(eventLatencies);
        }
        return Map.of("kubernetes events", copy);
    }

    private static ByteString namespace(int index) {
        return ByteString.copyFromUtf8(PREFIX + "namespace-" + index + "/");
    }

    private ByteString key(int objectIndex) {
        return namespace(objectIndex % NAMESPACES).concat(profile.key(objectIndex));
    }

    private PutRequest putRequest(int objectIndex) {
        return PutRequest.newBuilder()
                .setKey(key(objectIndex))
                .setValue(profile.value(objectIndex))
                .build();
    }

    @Override
    public RequestSource newRequestSource(int client) {
        return new ApiServer(client);
    }

    private final class ApiServer implements RequestSource {
        private final int client;
        private final SplittableRandom random;
        private MethodDescriptor<byte[], byte[]> method = Rpcs.TXN;
        private int lastUpdatedObject;

        ApiServer(int client) {
            this.client = client;
            random = new SplittableRandom(client);
        }

        @Override
        public byte[] next() {
            int roll = random.nextInt(100);
            method = roll < UPDATE_PERCENT ? Rpcs.TXN : Rpcs.RANGE;
            if (roll < UPDATE_PERCENT) return updateRequest();
            if (roll < UPDATE_PERCENT + READ_PERCENT) {
                return readRequest(random.nextInt(profile.keys()));
            }
            return listRequest(random.nextInt(NAMESPACES));
        }

        private byte[] updateRequest() {
            int objectsPerClient = Math.max(1, profile.keys() / profile.clients());
            lastUpdatedObject =
                    (client + random.nextInt(objectsPerClient) * profile.clients())
                            % profile.keys();
            sentNanos.set(lastUpdatedObject, System.nanoTime());
            ByteString key = key(lastUpdatedObject);
            return TxnRequest.newBuilder()
                    .addCompare(
                            Compare.newBuilder()
                                    .setKey(key)
                                    .setTarget(Compare.CompareTarget.MOD)
                                    .setResult(Compare.CompareResult.EQUAL)
                                    .setModRevision(modRevisions.get(lastUpdatedObject)))
                    .addSuccess(RequestOp.newBuilder().setRequestPut(putRequest(lastUpdatedObject)))
                    .addFailure(
                            RequestOp.newBuilder()
                                    .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                    .build()
                    .toByteArray();
        }

        private byte[] readRequest(int objectIndex) {
            return RangeRequest.newBuilder().setKey(key(objectIndex)).build().toByteArray();
        }

        private byte[] listRequest(int index) {
            ByteString namespace = namespace(index);
            return RangeRequest.newBuilder()
                    .setKey(namespace)
                    .setRangeEnd(Rpcs.prefixEnd(namespace))
                    .setLimit(PAGE_SIZE)
                    .build()
                    .toByteArray();
        }

        @Override
        public MethodDescriptor<byte[], byte[]> method() {
            return method;
        }

        @Override
        public void onResponse(byte[] message) {
            if (method != Rpcs.TXN) return;
            try {
                TxnResponse response = TxnResponse.parseFrom(message);
                if (response.getSucceeded()) {
                    modRevisions.set(lastUpdatedObject, response.getHeader().getRevision());
                } else {
                    RangeResponse current = response.getResponses(0).getResponseRange();
                    modRevisions.set(lastUpdatedObject, current.getKvs(0).getModRevision());
                }
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
