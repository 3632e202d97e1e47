package io.quorate.api.client.watch;

import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.History;
import io.quorate.api.client.rpc.Backoff;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchCancelRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * One Watch RPC that carries the watches of many recipes. After a failure, each watch resumes on a
 * new stream, after the last revision that it has delivered. The RPC is open only while there are
 * watches. Thread-safe; never blocks.
 *
 * <p>Watches are created one at a time, as in etcd's Go client, because a response does not name
 * the request that it answers.
 */
public final class SharedWatchStream {
    /**
     * Receives the events of one watch, in order. Runs on a thread of the client, and must not
     * block.
     */
    public interface Listener {
        /** Runs each time that a member has created the watch. */
        default void onConnected() {}

        /**
         * Receives the events of whole revisions. Throwing ends the watch.
         *
         * @param revision all events up to it have been delivered
         */
        void onEvents(List<Event> events, long revision, ResponseHeader header);
    }

    /** One watch. */
    public final class Subscription {
        private final WatchCreateRequest request;
        private final History history;
        private final Listener listener;
        private final CompletableFuture<Void> failed = new CompletableFuture<>();
        private volatile long revision;
        private volatile long connectedRevision;

        // Guarded by the stream's monitor.
        private long watchId = NO_WATCH;
        private long createdRevision;
        private long earlierProgressRequests;
        private boolean cancelled;

        private Subscription(WatchCreateRequest request, History history, Listener listener) {
            this.request = request;
            this.history = history;
            this.listener = listener;
            this.revision = request.getStartRevision() - 1;
        }

        /** Starts the watch, and returns a future that fails if the watch cannot continue. */
        public CompletableFuture<Void> start() {
            synchronized (SharedWatchStream.this) {
                if (!cancelled) uncreated.add(this);
            }
            wake();
            return failed;
        }

        /** Returns the member's revision when it created the watch; 0 while it is disconnected. */
        public long connectedRevision() {
            return connectedRevision;
        }

        /** Ends the watch, also before its start. A delivery in progress continues. */
        public void cancel() {
            synchronized (SharedWatchStream.this) {
                cancelled = true;
                connectedRevision = 0;
                uncreated.remove(this);
                if (byWatchId.remove(watchId, this)) unsent.add(cancellation(watchId));
            }
            wake();
        }

        private void fail(Throwable failure) {
            cancel();
            failed.completeExceptionally(failure);
        }

        private void deliver(List<Event> events, long newRevision, ResponseHeader header) {
            try {
                history.observe(header);
                if (newRevision <= revision) return;
                int first = 0;
                while (first < events.size()
                        && events.get(first).getKv().getModRevision() <= revision) {
                    first++;
                }
                revision = newRevision;
                listener.onEvents(events.subList(first, events.size()), newRevision, header);
            } catch (RuntimeException e) {
                fail(e);
            }
        }
    }

    /** The watch ID of a rejection, and of a progress notification for the whole stream. */
    private static final long NO_WATCH = -1;

    /** A member ignores a request for progress while any watch of the stream catches up. */
    public static final Duration PROGRESS_RETRY = Duration.ofMillis(50);

    private final RpcClient rpc;
    private final boolean isUrgent;
    private final boolean tracksProgress;
    private final AtomicBoolean isWaking = new AtomicBoolean();

    // Guarded by this.
    private final Backoff backoff;
    private final SequencedSet<Subscription> uncreated = new LinkedHashSet<>();
    private final Map<Long, Subscription> byWatchId = new HashMap<>();
    private final List<WatchRequest> unsent = new ArrayList<>();
    private @Nullable Stream stream;
    private boolean wantsProgress;

    private SharedWatchStream(RpcClient rpc, boolean isUrgent, boolean tracksProgress) {
        this.rpc = rpc;
        this.isUrgent = isUrgent;
        this.tracksProgress = tracksProgress;
        this.backoff = rpc.newBackoff();
    }

    /** Returns a stream in the urgent lane, whose watches advance only with their events. */
    public static SharedWatchStream forLocks(RpcClient rpc) {
        return new SharedWatchStream(rpc, true, false);
    }

    /** Returns a stream whose watches also follow the store's revision while they are idle. */
    public static SharedWatchStream forCaches(RpcClient rpc) {
        return new SharedWatchStream(rpc, false, true);
    }

    /**
     * Returns a watch that has not started.
     *
     * @param request has a start revision above 1
     * @param history that of the read which the watch continues
     */
    public Subscription newSubscription(
            WatchCreateRequest request, History history, Listener listener) {
        return new Subscription(request, history, listener);
    }

    public synchronized int size() {
        return uncreated.size() + byWatchId.size();
    }

    /** Asks the member to advance the revision of all watches to its own. */
    public void requestProgress() {
        synchronized (this) {
            wantsProgress = true;
        }
        wake();
    }

    private static WatchRequest cancellation(long watchId) {
        var cancel = WatchCancelRequest.newBuilder().setWatchId(watchId);
        return WatchRequest.newBuilder().setCancelRequest(cancel).build();
    }

    private void wake() {
        if (!isWaking.getAndSet(true)) rpc.tasks(isUrgent).execute(this::pump);
    }

    /** Opens or closes the stream, or sends what is due. */
    private void pump() {
        isWaking.set(false);
        Runnable action;
        synchronized (this) {
            Stream current = stream;
            if (size() == 0) {
                stream = null;
                unsent.clear();
                action = current == null ? () -> {} : current::close;
            } else if (current == null) {
                stream = new Stream();
                action = stream::open;
            } else {
                action = current.takeRequests();
            }
        }
        action.run();
    }

    /** One RPC. Its fields are guarded by the monitor of the shared stream. */
    private final class Stream extends ClientCall.Listener<WatchResponse> {
        private volatile @Nullable ClientCall<WatchRequest, WatchResponse> call;
        private volatile Consumer<Status> reportFailure = status -> {};
        private boolean hasResponded;

        /** Stays among the uncreated watches until its response arrives. */
        private @Nullable Subscription creating;

        private long progressRequests;

        /** At least this many of the oldest requests for progress were answered or ignored. */
        private long settledProgressRequests;

        private boolean awaitsProgress;

        private boolean isCurrent() {
            synchronized (SharedWatchStream.this) {
                return stream == this;
            }
        }

        void open() {
            if (!isCurrent()) return;
            var unused =
                    rpc.connect(isUrgent, null)
                            .thenCompose(connection ->
                                    rpc.headers(connection, true, null)
                                            .thenAccept(headers -> start(connection, headers)))
                            .whenComplete((started, failure) -> {
                                if (failure != null) onFailure(Status.fromThrowable(failure));
                            });
        }

        private void start(Channel connection, Metadata headers) {
            reportFailure = status -> rpc.onFailure(connection, headers, status);
            var started =
                    connection.newCall(
                            rpc.inNamespace(WatchGrpc.getWatchMethod()), rpc.streamOptions());
            started.start(this, headers);
            started.request(Integer.MAX_VALUE);
            call = started;
            if (!isCurrent()) close();
            if (tracksProgress) requestProgressPeriodically();
            wake();
        }

        private void requestProgressPeriodically() {
            var unused =
                    rpc.schedule(
                            () -> {
                                if (!isCurrent() || rpc.isClosed()) return;
                                requestProgress();
                                requestProgressPeriodically();
                            },
                            WatchMessages.PROGRESS_PERIOD.toNanos());
        }

        void close() {
            var current = call;
            if (current != null) current.cancel("closed by the caller", null);
        }

        /** Returns the action that sends the requests which are due. */
        Runnable takeRequests() {
            var current = call;
            if (current == null) return () -> {};
            if (creating == null && !uncreated.isEmpty()) {
                unsent.add(creation(uncreated.getFirst()));
            }
            boolean asksForProgress = wantsProgress && !awaitsProgress;
            if (asksForProgress) {
                wantsProgress = false;
                awaitsProgress = true;
                progressRequests++;
                unsent.add(WatchMessages.PROGRESS_REQUEST);
            }
            long number = progressRequests;
            List<WatchRequest> requests = List.copyOf(unsent);
            unsent.clear();
            return () -> {
                requests.forEach(current::sendMessage);
                if (!asksForProgress) return;
                var unused = rpc.schedule(() -> retryProgress(number), PROGRESS_RETRY.toNanos());
            };
        }

        /**
         * A member reports no progress for a stream while one of its watches starts at a future
         * revision. Such a stream therefore asks for the last known revision again.
         */
        private WatchRequest creation(Subscription next) {
            creating = next;
            next.earlierProgressRequests = progressRequests;
            var create =
                    next.request.toBuilder()
                            .setStartRevision(next.revision + (tracksProgress ? 0 : 1));
            return WatchRequest.newBuilder().setCreateRequest(create).build();
        }

        private void retryProgress(long number) {
            synchronized (SharedWatchStream.this) {
                if (stream != this || !awaitsProgress || progressRequests != number) return;
                awaitsProgress = false;
            }
            if (!rpc.isClosed()) requestProgress();
        }

        @Override
        public void onMessage(WatchResponse response) {
            if (response.getCreated()) {
                onCreated(response);
            } else if (response.getWatchId() == NO_WATCH) {
                onProgress(response.getHeader());
            } else {
                Subscription target;
                synchronized (SharedWatchStream.this) {
                    target = stream == this ? byWatchId.get(response.getWatchId()) : null;
                }
                if (target == null) return;
                List<Event> events = response.getEventsList();
                if (response.getCanceled()) {
                    target.fail(WatchMessages.failureOf(response));
                } else if (!events.isEmpty()) {
                    target.deliver(
                            events,
                            events.getLast().getKv().getModRevision(),
                            response.getHeader());
                } else if (tracksProgress) {
                    // A member reports the progress of each watch before it asks for a new login.
                    target.deliver(
                            events, response.getHeader().getRevision(), response.getHeader());
                }
            }
        }

        private void onCreated(WatchResponse response) {
            RequestFailedException rejection =
                    response.getCanceled() ? WatchMessages.failureOf(response) : null;
            // The token is in the headers of the stream, so a new token needs a new stream.
            if (rejection != null && rpc.isAuthRenewable(rejection.getStatus())) {
                onClose(rejection.getStatus(), new Metadata());
                return;
            }
            Subscription created;
            synchronized (SharedWatchStream.this) {
                created = creating;
                if (stream != this || created == null) return;
                creating = null;
                hasResponded = true;
                boolean isWanted = uncreated.remove(created);
                created.watchId = response.getWatchId();
                created.createdRevision = response.getHeader().getRevision();
                if (rejection == null && isWanted) byWatchId.put(created.watchId, created);
                else if (rejection == null) unsent.add(cancellation(created.watchId));
            }
            wake();
            if (rejection != null) {
                created.fail(rejection);
                return;
            }
            var unused =
                    created.history
                            .verify(response.getHeader(), rpc, created.request.getKey())
                            .whenComplete((verified, failure) -> {
                                if (failure == null) onVerified(created);
                                else created.fail(failure);
                            });
        }

        private void onVerified(Subscription created) {
            synchronized (SharedWatchStream.this) {
                if (stream != this || created.cancelled) return;
                created.connectedRevision = Math.max(1, created.createdRevision);
            }
            created.listener.onConnected();
            if (tracksProgress && created.revision < created.connectedRevision) requestProgress();
        }

        /**
         * etcd can send a notification after the response to a later creation. The notification
         * does not cover that watch, so it must be known to answer a later request.
         */
        private void onProgress(ResponseHeader header) {
            List<Subscription> covered = new ArrayList<>();
            synchronized (SharedWatchStream.this) {
                if (stream != this) return;
                awaitsProgress = false;
                settledProgressRequests++;
                for (Subscription each : byWatchId.values()) {
                    if (header.getRevision() > each.createdRevision) {
                        settledProgressRequests =
                                Math.max(settledProgressRequests, each.earlierProgressRequests + 1);
                    }
                    if (settledProgressRequests > each.earlierProgressRequests) covered.add(each);
                    else wantsProgress = true;
                }
            }
            covered.forEach(each -> each.deliver(List.of(), header.getRevision(), header));
            wake();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            Status failure =
                    status.isOk()
                            ? Status.UNAVAILABLE.withDescription("the server ended the watch")
                            : status;
            reportFailure.accept(failure);
            onFailure(failure);
        }

        /**
         * One watch can end the whole stream, for example with a response that is too large. All
         * watches then get a temporary failure, and each owner finds its own error when it reads.
         */
        private void onFailure(Status status) {
            boolean resumes = rpc.isRetryable(status, RetryPolicy.PERSISTENT);
            var next = new Stream();
            List<Subscription> affected;
            long delayNanos;
            Status failure;
            synchronized (SharedWatchStream.this) {
                if (stream != this) return;
                stream = next;
                uncreated.addAll(byWatchId.values());
                byWatchId.clear();
                unsent.clear();
                uncreated.forEach(each -> each.connectedRevision = 0);
                affected = resumes ? List.of() : List.copyOf(uncreated);
                delayNanos = backoff.nextDelayNanos(System.nanoTime());
                failure =
                        hasResponded
                                ? Status.UNAVAILABLE.withDescription(status.getDescription())
                                : status;
            }
            close();
            affected.forEach(each -> each.fail(new RequestFailedException(failure)));
            var unused = rpc.scheduleTask(isUrgent, next::open, delayNanos);
        }
    }
}
