package io.quorate.api.client;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Renews all leases of a client over one keep-alive stream. A background thread reads the stream
 * and reopens it after a failure; it exits when no leases remain. Each lease has a timer that sends
 * a renewal one third of the TTL after the last response, and reports the lease as lost if no
 * response arrives within the TTL.
 *
 * <p>Thread-safe. The monitor is not held during I/O or callbacks.
 */
final class LeaseRenewer implements AutoCloseable {
    private static final long RECONNECT_MILLIS = 500;

    private static final System.Logger LOG = System.getLogger("io.quorate.api.client");

    private final Client client;
    private final Map<Long, List<Entry>> entries = new HashMap<>();
    private Optional<BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> stream =
            Optional.empty();
    private boolean running;
    private boolean closed;

    LeaseRenewer(Client client) {
        this.client = client;
    }

    static Status notFound() {
        return Status.NOT_FOUND.withDescription("etcdserver: requested lease not found");
    }

    LeaseKeepAlive register(long id, Consumer<LeaseKeepAliveResponse> onRenewal) {
        Entry entry = new Entry(id, onRenewal);
        boolean startReader;
        synchronized (this) {
            if (closed) {
                throw Status.CANCELLED.withDescription("the client is closed").asRuntimeException();
            }
            entries.computeIfAbsent(id, key -> new ArrayList<>(1)).add(entry);
            startReader = !running;
            running = true;
        }
        if (startReader) {
            client.executor().execute(this::run);
        } else {
            entry.renew();
        }
        return entry;
    }

    private void run() {
        while (shouldContinue()) {
            try (var newStream = client.open(LeaseGrpc.getLeaseKeepAliveMethod(), Duration.ZERO)) {
                List<Entry> snapshot = onStreamOpened(newStream);
                snapshot.forEach(Entry::renew);
                for (var response = newStream.next();
                        response.isPresent();
                        response = newStream.next()) {
                    onResponse(response.get());
                }
            } catch (StatusRuntimeException e) {
                if (isFatal(e.getStatus())) {
                    failAll(e);
                }
            }
            backOff();
        }
    }

    /** Returns false, and marks the reader thread as stopped, if no leases remain. */
    private synchronized boolean shouldContinue() {
        running = !closed && !entries.isEmpty();
        return running;
    }

    private static boolean isFatal(Status status) {
        return switch (status.getCode()) {
            case UNAUTHENTICATED, PERMISSION_DENIED, UNIMPLEMENTED, INVALID_ARGUMENT -> true;
            case OK,
                    CANCELLED,
                    UNKNOWN,
                    DEADLINE_EXCEEDED,
                    NOT_FOUND,
                    ALREADY_EXISTS,
                    RESOURCE_EXHAUSTED,
                    FAILED_PRECONDITION,
                    ABORTED,
                    OUT_OF_RANGE,
                    INTERNAL,
                    UNAVAILABLE,
                    DATA_LOSS ->
                    false;
        };
    }

    private synchronized List<Entry> onStreamOpened(
            BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> newStream) {
        stream = Optional.of(newStream);
        if (closed) {
            newStream.close();
        }
        return allEntries();
    }

    private List<Entry> allEntries() {
        List<Entry> snapshot = new ArrayList<>();
        entries.values().forEach(snapshot::addAll);
        return snapshot;
    }

    private void onResponse(LeaseKeepAliveResponse response) {
        List<Entry> matching;
        synchronized (this) {
            matching = List.copyOf(entries.getOrDefault(response.getID(), List.of()));
        }
        for (Entry entry : matching) {
            entry.onResponse(response);
        }
    }

    private synchronized void backOff() {
        stream = Optional.empty();
        if (closed || entries.isEmpty()) {
            return;
        }
        try {
            wait(RECONNECT_MILLIS);
        } catch (InterruptedException e) {
            // This thread is private and is never interrupted.
            throw new AssertionError(e);
        }
    }

    private void failAll(StatusRuntimeException failure) {
        List<Entry> snapshot;
        synchronized (this) {
            snapshot = allEntries();
        }
        snapshot.forEach(entry -> entry.complete(Optional.of(failure)));
    }

    private synchronized void remove(Entry entry) {
        List<Entry> entriesOfLease = entries.get(entry.id);
        if (entriesOfLease != null) {
            entriesOfLease.remove(entry);
            if (entriesOfLease.isEmpty()) {
                entries.remove(entry.id);
            }
        }
        if (entries.isEmpty()) {
            // Unblocks the reader thread, which then exits.
            stream.ifPresent(BidiStream::close);
            notifyAll();
        }
    }

    @Override
    public void close() {
        List<Entry> snapshot;
        synchronized (this) {
            closed = true;
            snapshot = allEntries();
            stream.ifPresent(BidiStream::close);
            notifyAll();
        }
        snapshot.forEach(entry -> entry.complete(Optional.empty()));
    }

    private final class Entry implements LeaseKeepAlive {
        private final long id;
        private final Consumer<LeaseKeepAliveResponse> onRenewal;
        private final CompletableFuture<Void> completion = new CompletableFuture<>();
        private long deadlineNanos;
        private Optional<Future<?>> timer = Optional.empty();

        Entry(long id, Consumer<LeaseKeepAliveResponse> onRenewal) {
            this.id = id;
            this.onRenewal = onRenewal;
            // The TTL is unknown until the first response. etcd's client uses the same initial
            // timeout.
            long initialTimeoutNanos = client.config().connectTimeout().plusSeconds(1).toNanos();
            this.deadlineNanos = System.nanoTime() + initialTimeoutNanos;
            this.timer = schedule(initialTimeoutNanos / 2);
        }

        @Override
        public long id() {
            return id;
        }

        @Override
        public CompletableFuture<Void> completion() {
            return completion.copy();
        }

        @Override
        public void close() {
            complete(Optional.empty());
        }

        void renew() {
            Optional<BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> current;
            synchronized (LeaseRenewer.this) {
                current = stream;
            }
            current.ifPresent(s -> s.send(LeaseKeepAliveRequest.newBuilder().setID(id).build()));
        }

        void onResponse(LeaseKeepAliveResponse response) {
            if (response.getTTL() <= 0) {
                complete(Optional.of(notFound().asRuntimeException()));
                return;
            }
            long ttl = TimeUnit.SECONDS.toNanos(response.getTTL());
            synchronized (this) {
                deadlineNanos = System.nanoTime() + ttl;
                timer.ifPresent(t -> t.cancel(false));
                timer = schedule(ttl / 3);
            }
            try {
                onRenewal.accept(response);
            } catch (RuntimeException e) {
                // A failing listener must not affect other leases.
                LOG.log(System.Logger.Level.ERROR, "lease keep-alive listener failed", e);
            }
        }

        private Optional<Future<?>> schedule(long nanos) {
            if (completion.isDone()) {
                return Optional.empty();
            }
            try {
                return Optional.of(
                        client.timer()
                                .schedule(
                                        () -> client.executor().execute(this::onTimer),
                                        nanos,
                                        TimeUnit.NANOSECONDS));
            } catch (RejectedExecutionException e) {
                // The client is closed, and close() completes this entry.
                return Optional.empty();
            }
        }

        /** Sends a renewal, or fails the entry if its deadline has passed. */
        private void onTimer() {
            long remaining;
            synchronized (this) {
                remaining = deadlineNanos - System.nanoTime();
            }
            if (remaining <= 0) {
                complete(
                        Optional.of(
                                Status.DEADLINE_EXCEEDED
                                        .withDescription(
                                                "no keep-alive response within the lease TTL")
                                        .asRuntimeException()));
                return;
            }
            synchronized (this) {
                // Reschedules before sending, because the response replaces this timer.
                timer.ifPresent(t -> t.cancel(false));
                // Half of the remaining time, so that there is another attempt before the deadline
                // without flooding the server.
                timer = schedule(Math.max(remaining / 2, TimeUnit.MILLISECONDS.toNanos(200)));
            }
            renew();
        }

        void complete(Optional<StatusRuntimeException> failure) {
            boolean completed =
                    failure.isPresent()
                            ? completion.completeExceptionally(failure.get())
                            : completion.complete(null);
            if (completed) {
                synchronized (this) {
                    timer.ifPresent(t -> t.cancel(false));
                }
                remove(this);
            }
        }
    }
}
