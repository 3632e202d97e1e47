package io.quorate.engine.service.v3.concurrency;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.proto.election.CampaignRequest;
import io.quorate.api.proto.election.CampaignResponse;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderKey;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.election.LeaderResponse;
import io.quorate.api.proto.election.ProclaimRequest;
import io.quorate.api.proto.election.ProclaimResponse;
import io.quorate.api.proto.election.ResignRequest;
import io.quorate.api.proto.election.ResignResponse;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.pipeline.ShutdownPhase;
import io.quorate.engine.service.pipeline.StreamCaller;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.response.ResponseStreamer;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.watch.EventCursor;
import io.quorate.engine.state.watch.WatchEvent;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;
import io.quorate.engine.state.watch.Watches;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * The Election service. The leader is the head of a {@link LockQueue}, and its proclaimed value is
 * the value of its key.
 */
public final class ElectionService {
    private static final String NOT_LEADER = "election: not leader";

    private final Function<RequestContext, LockQueue> queues;
    private final Watches watches;
    private final Responses responses;
    private final ResponseStreamer streamer;
    private final MemoryPool memory;

    /**
     * Creates the service.
     *
     * @param memory the pool for the values that observers hold
     */
    public ElectionService(
            Function<RequestContext, LockQueue> queues,
            Watches watches,
            Responses responses,
            ResponseStreamer streamer,
            MemoryPool memory) {
        this.queues = queues;
        this.watches = watches;
        this.responses = responses;
        this.streamer = streamer;
        this.memory = memory;
    }

    /** Returns the methods of this service. */
    public List<Route<?, ?>> routes() {
        return List.of(
                LockQueue.rpc(ElectionGrpc.getCampaignMethod(), CampaignRequest::getName)
                        .longLived()
                        .unary(this::campaign),
                LockQueue.rpc(
                                ElectionGrpc.getProclaimMethod(),
                                request -> request.getLeader().getKey())
                        .unary(this::proclaim),
                LockQueue.rpc(
                                ElectionGrpc.getResignMethod(),
                                request -> request.getLeader().getKey())
                        .unary(this::resign),
                LockQueue.rpc(ElectionGrpc.getLeaderMethod(), LeaderRequest::getName)
                        .readOnly()
                        .largeUnary(this::currentLeader),
                LockQueue.rpc(ElectionGrpc.getObserveMethod(), LeaderRequest::getName)
                        .readOnly()
                        .serverStreaming(Function.identity(), this::observe));
    }

    /** Joins an election and responds once the caller is elected. */
    private CampaignResponse campaign(CampaignRequest request, RequestContext context) {
        LockQueue lockQueue = queues.apply(context);
        byte[] value = ZeroCopyBytes.of(request.getValue());
        LockQueue.Entry entry =
                lockQueue.join(ZeroCopyBytes.of(request.getName()), request.getLease(), value);
        entry = awaitElected(lockQueue, entry, value);
        return CampaignResponse.newBuilder()
                .setHeader(responses.header(entry.revision()))
                .setLeader(
                        LeaderKey.newBuilder()
                                .setName(request.getName())
                                .setKey(ZeroCopyBytes.of(entry.entryKey()))
                                .setRev(entry.createRevision())
                                .setLease(entry.lease()))
                .build();
    }

    /**
     * Waits until the candidate is elected. A candidate whose key is deleted while it waits is
     * never elected. etcd reports success in that case, and the candidate's first proclaim then
     * fails.
     */
    private static LockQueue.Entry awaitElected(
            LockQueue lockQueue, LockQueue.Entry entry, byte[] value) {
        try {
            return lockQueue.awaitHead(entry, value).entry();
        } catch (LockQueue.EntryLostException e) {
            throw LockQueue.unknownError(NOT_LEADER);
        }
    }

    /** Updates the value of the leader's key. */
    private ProclaimResponse proclaim(ProclaimRequest request, RequestContext context) {
        LockQueue lockQueue = queues.apply(context);
        LeaderKey leader = leader(request.hasLeader(), request.getLeader());
        Result.Txn result =
                lockQueue.updateValue(
                        ZeroCopyBytes.of(leader.getKey()),
                        leader.getRev(),
                        leader.getLease(),
                        ZeroCopyBytes.of(request.getValue()));
        if (!result.succeeded()) throw LockQueue.unknownError(NOT_LEADER);
        return ProclaimResponse.newBuilder().setHeader(responses.header(result.revision())).build();
    }

    /** Gives up the leadership. */
    private ResignResponse resign(ResignRequest request, RequestContext context) {
        LockQueue lockQueue = queues.apply(context);
        LeaderKey leader = leader(request.hasLeader(), request.getLeader());
        long revision = lockQueue.leave(ZeroCopyBytes.of(leader.getKey()), leader.getRev());
        return ResignResponse.newBuilder().setHeader(responses.header(revision)).build();
    }

    private static LeaderKey leader(boolean hasLeader, LeaderKey leader) {
        if (!hasLeader) {
            throw LockQueue.unknownError("\"leader\" field must be provided");
        }
        return leader;
    }

    /** Returns the key of the current leader. */
    private StreamedResponse currentLeader(LeaderRequest request, RequestContext context) {
        byte[] prefix = LockQueue.keyPrefix(ZeroCopyBytes.of(request.getName()));
        return KvReader.retryIfPinLost(
                () -> queues.apply(context).deferHead(prefix), head -> streamLeader(head, context));
    }

    private StreamedResponse streamLeader(RangeResult head, RequestContext context) {
        if (head.count() == 0) {
            throw LockQueue.unknownError("election: no leader");
        }
        return streamer.withRange(
                LeaderResponse.newBuilder().setHeader(responses.header(head.revision())).build(),
                LeaderResponse.KV_FIELD_NUMBER,
                Objects.requireNonNull(head.deferred()),
                scan -> {},
                context::isCancelled);
    }

    private LeaderResponse leader(long revision, KeyValue kv) {
        return LeaderResponse.newBuilder()
                .setHeader(responses.header(revision))
                .setKv(kv.toMessage())
                .build();
    }

    /**
     * Streams the current and all future leaders. Runs on its own thread, so that the call's thread
     * remains free for flow-control callbacks.
     */
    private void observe(
            LeaderRequest request,
            ServerCallStreamObserver<LeaderResponse> observer,
            RequestContext context) {
        var leaderObserver =
                new LeaderObserver(
                        context,
                        queues.apply(context),
                        LockQueue.keyPrefix(ZeroCopyBytes.of(request.getName())),
                        observer);
        context.onShutdown(ShutdownPhase.DRAINING, leaderObserver.wakeup::stop);
        leaderObserver.thread.start();
    }

    /** Thrown when an observer's caller may no longer read the election. */
    private static final class AccessRevokedException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /**
     * Streams the leaders of one election and their proclaimed values. Every value of an observed
     * leader is sent. A leader may be skipped entirely if it is replaced before the observer reads
     * the queue again.
     */
    private final class LeaderObserver implements Runnable {
        /** Small values are sent even if the pool is full. */
        private static final int MAX_UNCONDITIONAL_BYTES = 1024;

        private final RequestContext context;
        private final LockQueue lockQueue;
        private final byte[] prefix;
        private final ServerCallStreamObserver<LeaderResponse> observer;
        private final CancellableWait wakeup;
        private final Thread thread =
                MemberScope.virtualThread().name("observe").unstarted(Context.current().wrap(this));

        /** Null until the first read has authorized the caller. */
        private @Nullable StreamCaller caller;

        LeaderObserver(
                RequestContext context,
                LockQueue lockQueue,
                byte[] prefix,
                ServerCallStreamObserver<LeaderResponse> observer) {
            this.context = context;
            this.lockQueue = lockQueue;
            this.prefix = prefix;
            this.observer = observer;
            this.wakeup = lockQueue.newWait();
            observer.setOnCancelHandler(this::awaitEnd);
            observer.setOnReadyHandler(wakeup::signal);
        }

        /**
         * Waits for the thread, which may be blocked on a login or a read index. The request stays
         * charged to the memory budget only until this callback returns.
         */
        private void awaitEnd() {
            wakeup.signal();
            if (Thread.currentThread().equals(thread)) return;
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        @Override
        public void run() {
            Runnable removeAuthListener = context.onAuthChange(wakeup::signal);
            try (wakeup) {
                while (true) {
                    observeNextLeader();
                }
            } catch (CancellableWait.SessionEndedException e) {
                observer.onError(GrpcStatuses.SESSION_ENDED.asRuntimeException());
            } catch (AccessRevokedException e) {
                observer.onError(GrpcStatuses.ACCESS_REVOKED.asRuntimeException());
            } catch (RuntimeException failure) {
                Status status = LockQueue.toStatus(failure);
                if (status.getCode() != Status.Code.CANCELLED) {
                    observer.onError(status.asRuntimeException());
                }
            } catch (Error failure) {
                observer.onError(GrpcStatuses.status(failure).asRuntimeException());
            } finally {
                removeAuthListener.run();
            }
        }

        private void observeNextLeader() {
            Leader leader = sendCurrentLeader();
            if (leader.key().length == 0) {
                leader = sendFirstCandidate(leader.revision() + 1);
            }
            if (leader != null) {
                streamProclaimedValues(leader.key(), leader.revision() + 1);
            }
        }

        /**
         * The last leader that was sent. It has no value, because the observer keeps it for long.
         *
         * @param key empty if there was no leader at the revision
         */
        private record Leader(byte[] key, long revision) {}

        private Leader sendCurrentLeader() {
            awaitReady();
            StreamCaller authenticated = context.authenticateStream();
            RangeResult result = lockQueue.readHead(prefix);
            caller = authenticated;
            lockQueue.limitToSession(wakeup);
            if (result.kvs().isEmpty()) {
                return new Leader(new byte[0], result.revision());
            }
            KeyValue leader = result.kvs().getFirst();
            send(result.revision(), leader);
            return new Leader(leader.key(), result.revision());
        }

        /** Waits for a candidate and sends it. Returns null if the start revision is compacted. */
        private @Nullable Leader sendFirstCandidate(long startRevision) {
            byte[] end = KeySpan.prefixEnd(prefix);
            KeyValue leader;
            try (WatchStream stream = watches.open(wakeup::signal)) {
                stream.create(
                        0,
                        new WatchQuery(
                                prefix, end, startRevision, false, true, false, false, false));
                if (!(awaitNextMessage(stream) instanceof WatchMessage.Events message)) return null;
                leader = Objects.requireNonNull(message.events().peek()).decodedKeyValue();
            }
            send(leader.modRevision(), leader);
            return new Leader(leader.key(), leader.modRevision());
        }

        /** Streams a leader's proclaimed values until its key is deleted. */
        private void streamProclaimedValues(byte[] key, long startRevision) {
            try (WatchStream stream = watches.open(wakeup::signal)) {
                stream.create(0, WatchQuery.key(key, startRevision));
                boolean isLeader = true;
                while (isLeader) {
                    isLeader =
                            awaitNextMessage(stream) instanceof WatchMessage.Events message
                                    && sendValues(message.revision(), message.events());
                }
            }
        }

        /** Sends the values before the first deletion, and returns false if there is one. */
        private boolean sendValues(long revision, EventCursor events) {
            long bytes = events.residentBytes();
            reserve(bytes);
            try {
                while (true) {
                    awaitReady();
                    WatchEvent event = events.peek();
                    if (event == null || event.isDelete()) return event == null;
                    send(revision, event.decodedKeyValue());
                    events.advance();
                }
            } finally {
                memory.release(bytes);
            }
        }

        private WatchMessage awaitNextMessage(WatchStream stream) {
            while (true) {
                wakeup.checkSession();
                checkAccess();
                WatchMessage message = stream.next();
                if (message == null) {
                    wakeup.await();
                } else if (LockQueue.queueMayHaveChanged(message)) {
                    return message;
                }
            }
        }

        private void send(long revision, KeyValue kv) {
            // The value may be held twice: in its event and in the response.
            long bytes = 2L * (kv.key().length + kv.value().length);
            reserve(bytes);
            try {
                awaitReady();
                checkAccess();
                observer.onNext(leader(revision, kv));
            } finally {
                memory.release(bytes);
            }
        }

        private void checkAccess() {
            if (caller != null && !caller.mayRead(prefix, KeySpan.prefixEnd(prefix))) {
                throw new AccessRevokedException();
            }
        }

        /** Charges what the observer holds while it waits for its client. */
        private void reserve(long bytes) {
            if (bytes <= MAX_UNCONDITIONAL_BYTES) {
                memory.forceAcquire(bytes);
            } else if (!memory.tryAcquire(bytes)) {
                memory.recordRejection();
                throw EtcdError.OVERLOADED.exception();
            }
        }

        private void awaitReady() {
            while (!observer.isReady()) {
                wakeup.await();
            }
        }
    }
}
