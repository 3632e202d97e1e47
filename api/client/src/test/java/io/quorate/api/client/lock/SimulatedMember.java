package io.quorate.api.client.lock;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.client.rpc.SimulatedThreads;
import io.quorate.api.client.rpc.Statuses;
import io.quorate.api.http.grpc.server.GrpcServer;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.api.http.grpc.server.InProcessServer;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Serves a {@link SimulatedStore} over a bad network. Requests are refused, lost, or applied long
 * after their failure. Responses are lost or make their handler throw, and watches lag, break or
 * are rejected.
 */
final class SimulatedMember {
    /** Disables one of the client's rules, by changing the messages on which that rule relies. */
    enum Weakening {
        NONE,
        UNCONDITIONAL_DELETION,
        UNCONDITIONAL_HAND_OVER,
        READ_WITHOUT_OWN_KEY,
        FIRST_PAGE_ONLY,
        COUNT_OLD_DELETION,
        NO_KEY_CHECKS
    }

    private static final Status LOST = Status.UNAVAILABLE.withDescription("connection reset");
    private static final Status ALARM =
            Status.DATA_LOSS.withDescription("etcdserver: corrupt cluster");
    private static final Status RATE_LIMIT =
            Status.RESOURCE_EXHAUSTED.withDescription(Statuses.TOO_MANY_REQUESTS);

    private final SimulatedStore store;
    private final SimulatedThreads threads;
    private final Random random;
    private final Weakening weakening;
    private final Consumer<KeyValue> onDeletion;
    private int faultPercent;

    SimulatedMember(
            SimulatedStore store,
            SimulatedThreads threads,
            Random random,
            Weakening weakening,
            Consumer<KeyValue> onDeletion) {
        this.store = store;
        this.threads = threads;
        this.random = random;
        this.weakening = weakening;
        this.onDeletion = onDeletion;
        this.faultPercent = random.nextInt(15);
    }

    InProcessChannel open() {
        var kv =
                new KVGrpc.KVImplBase() {
                    @Override
                    public void txn(TxnRequest request, StreamObserver<TxnResponse> responses) {
                        serve(request, ignoringCancellation(responses));
                    }
                };
        var watch =
                new WatchGrpc.WatchImplBase() {
                    @Override
                    public StreamObserver<WatchRequest> watch(
                            StreamObserver<WatchResponse> responses) {
                        return new WatchStream(ignoringCancellation(responses));
                    }
                };
        var grpc =
                new GrpcServer(
                        List.of(kv.bindService(), watch.bindService()),
                        GrpcServerSettings.DEFAULTS.withMemory(ServerMemory.UNLIMITED),
                        threads,
                        threads,
                        Deadline.getSystemTicker());
        var server = new InProcessServer(grpc, (request, headers) -> false);
        return new InProcessChannel(() -> Optional.of(server), () -> false, Optional::empty);
    }

    void stopFaults() {
        faultPercent = 0;
    }

    private static <T> StreamObserver<T> ignoringCancellation(StreamObserver<T> responses) {
        ((ServerCallStreamObserver<T>) responses).setOnCancelHandler(() -> {});
        return responses;
    }

    private boolean isFaulty() {
        return random.nextInt(100) < faultPercent;
    }

    private void later(Runnable action) {
        var unused = threads.after(random.nextInt(isFaulty() ? 600 : 10), action);
    }

    private void serve(TxnRequest request, StreamObserver<TxnResponse> responses) {
        Consumer<Status> fail = status -> later(() -> responses.onError(status.asException()));
        if (isFaulty()) {
            fail.accept(random.nextBoolean() ? ALARM : RATE_LIMIT);
        } else if (isFaulty()) {
            fail.accept(LOST);
            if (random.nextInt(4) > 0) {
                var unused = threads.after(random.nextInt(500), () -> apply(request));
            }
        } else {
            later(() -> {
                TxnResponse response = apply(request);
                if (isFaulty()) {
                    fail.accept(LOST);
                    return;
                }
                later(() -> {
                    responses.onNext(response);
                    responses.onCompleted();
                });
            });
        }
    }

    private TxnResponse apply(TxnRequest request) {
        if (request.getSuccessCount() == 0) {
            long revision = Math.max(1, store.revision() - (isFaulty() ? 3 : 0));
            return store.compareAt(
                    revision,
                    weakening == Weakening.NO_KEY_CHECKS
                            ? TxnRequest.getDefaultInstance()
                            : request);
        }
        var txn = request.toBuilder();
        RequestOp first = request.getSuccess(0);
        boolean isHandOver = request.getCompareCount() == 2;
        if (weakening == Weakening.UNCONDITIONAL_HAND_OVER && isHandOver) txn.removeCompare(1);
        if ((weakening == Weakening.UNCONDITIONAL_DELETION
                        && first.hasRequestDeleteRange()
                        && !isHandOver)
                || (weakening == Weakening.READ_WITHOUT_OWN_KEY && first.hasRequestRange())) {
            txn.clearCompare();
        }
        var response = store.apply(txn.build(), onDeletion).toBuilder();
        if (weakening == Weakening.FIRST_PAGE_ONLY) {
            response.getResponsesBuilderList()
                    .forEach(op -> op.getResponseRangeBuilder().clearMore());
        }
        // The queue's handler then throws halfway, as it would for want of memory.
        if (request.getSuccessList().getLast().hasRequestRange() && isFaulty()) {
            response.clearResponses();
        }
        return response.build();
    }

    private final class WatchStream implements StreamObserver<WatchRequest> {
        private final StreamObserver<WatchResponse> responses;
        private final Map<Long, Long> nextRevisionsById = new TreeMap<>();
        private long nextId;
        private boolean isClosed;

        WatchStream(StreamObserver<WatchResponse> responses) {
            this.responses = responses;
            later(this::deliver);
        }

        @Override
        public void onNext(WatchRequest request) {
            if (isClosed) return;
            if (request.hasCancelRequest()) {
                nextRevisionsById.remove(request.getCancelRequest().getWatchId());
                return;
            }
            var created =
                    WatchResponse.newBuilder()
                            .setHeader(SimulatedStore.header(store.revision()))
                            .setCreated(true);
            if (isFaulty()) {
                created.setWatchId(-1)
                        .setCanceled(true)
                        .setCancelReason(Statuses.TOO_MANY_REQUESTS);
            } else {
                nextRevisionsById.put(nextId, request.getCreateRequest().getStartRevision());
                created.setWatchId(nextId++);
            }
            responses.onNext(created.build());
        }

        private void deliver() {
            if (isClosed) return;
            if (isFaulty() && random.nextInt(4) == 0) {
                isClosed = true;
                responses.onError(LOST.asException());
                return;
            }
            nextRevisionsById.replaceAll(this::deliverFrom);
            later(this::deliver);
        }

        private long deliverFrom(long id, long start) {
            long end = Math.min(store.revision() + 1, start + 1 + random.nextInt(4));
            var response =
                    WatchResponse.newBuilder()
                            .setHeader(SimulatedStore.header(store.revision()))
                            .setWatchId(id);
            for (long revision = start; revision < end; revision++) {
                var kv =
                        KeyValue.newBuilder()
                                .setModRevision(
                                        weakening == Weakening.COUNT_OLD_DELETION
                                                ? store.revision() + 1
                                                : revision);
                store.deletedAt(revision)
                        .forEach(key ->
                                response.addEvents(
                                        Event.newBuilder()
                                                .setType(Event.EventType.DELETE)
                                                .setKv(kv.setKey(key))));
            }
            if (response.getEventsCount() > 0) responses.onNext(response.build());
            return end;
        }

        @Override
        public void onError(Throwable failure) {
            isClosed = true;
        }

        @Override
        public void onCompleted() {
            isClosed = true;
        }
    }
}
