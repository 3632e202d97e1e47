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
 * Renews leases over one stream. A virtual thread reads it, and opens another when it breaks; it
 * lives while there is a lease to keep. Each lease has a timer: a third of the TTL after an answer
 * it is renewed, and if the answer does not come within the TTL it is given up.
 *
 * <p>Thread-safe; the monitor is not held over I/O or callbacks.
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

    /** Ends the thread when there is nothing to keep. */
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
            // Nobody interrupts this thread, and it has nothing to stop for.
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
            // Ends the reader's wait, and with it the thread.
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
            // The TTL is not known before the first answer; as etcd's client.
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
                // The other leases must not suffer from this one's listener.
                LOG.log(System.Logger.Level.ERROR, "a listener to keepalives failed", e);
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
                // The client was closed; close() ends this entry.
                return Optional.empty();
            }
        }

        /** A third of the TTL has passed since the last answer, or another third. */
        private void onTimer() {
            long remaining;
            synchronized (this) {
                remaining = deadlineNanos - System.nanoTime();
            }
            if (remaining <= 0) {
                complete(
                        Optional.of(
                                Status.DEADLINE_EXCEEDED
                                        .withDescription("no keepalive was answered within the TTL")
                                        .asRuntimeException()));
                return;
            }
            synchronized (this) {
                // Before the renewal, whose answer replaces this timer.
                timer.ifPresent(t -> t.cancel(false));
                // Half of what is left: asks again before the end, and not too often.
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
