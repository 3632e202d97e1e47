package io.quorate.api.client;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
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
    private static final long RECONNECT_BACKOFF_MILLIS = 500;

    private static final System.Logger LOG = System.getLogger("io.quorate.api.client");

    private final Client client;
    private final Map<Long, List<Registration>> registrationsByLease = new HashMap<>();
    private Optional<BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> stream =
            Optional.empty();
    private boolean readerRunning;
    private boolean closed;

    LeaseRenewer(Client client) {
        this.client = client;
    }

    static Status leaseNotFoundStatus() {
        return Status.NOT_FOUND.withDescription("etcdserver: requested lease not found");
    }

    LeaseKeepAlive register(long id, Consumer<LeaseKeepAliveResponse> onRenewal) {
        Registration registration = new Registration(id, onRenewal);
        boolean startReader;
        synchronized (this) {
            if (closed) {
                throw Status.CANCELLED.withDescription("the client is closed").asRuntimeException();
            }
            registrationsByLease.computeIfAbsent(id, key -> new ArrayList<>(1)).add(registration);
            startReader = !readerRunning;
            readerRunning = true;
        }
        if (startReader) {
            client.listenerThreads().newThread(this::readLoop).start();
        } else {
            registration.sendKeepAlive();
        }
        return registration;
    }

    private void readLoop() {
        while (shouldContinue()) {
            try (var newStream = client.open(LeaseGrpc.getLeaseKeepAliveMethod(), Duration.ZERO)) {
                List<Registration> registrations = onStreamOpened(newStream);
                registrations.forEach(Registration::sendKeepAlive);
                for (var response = newStream.next();
                        response.isPresent();
                        response = newStream.next()) {
                    onResponse(response.get());
                }
            } catch (StatusRuntimeException e) {
                // Tokens expire, and a member that has joined from a snapshot lacks earlier ones.
                if (client.isTokenRejected(e.getStatus())) {
                    client.invalidateToken();
                } else if (isFatal(e.getStatus()) || client.connections().hasMemberStopped()) {
                    failAll(e);
                }
            } catch (RuntimeException | Error e) {
                failAll(GrpcClientConnection.toStatus(e).asRuntimeException());
            }
            backOff();
        }
    }

    /** Returns false, and marks the reader thread as stopped, if no leases remain. */
    private synchronized boolean shouldContinue() {
        readerRunning = !closed && !registrationsByLease.isEmpty();
        return readerRunning;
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

    private synchronized List<Registration> onStreamOpened(
            BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> newStream) {
        stream = Optional.of(newStream);
        if (closed) {
            newStream.close();
        }
        return allRegistrations();
    }

    private List<Registration> allRegistrations() {
        List<Registration> registrations = new ArrayList<>();
        registrationsByLease.values().forEach(registrations::addAll);
        return registrations;
    }

    private void onResponse(LeaseKeepAliveResponse response) {
        List<Registration> leaseRegistrations;
        synchronized (this) {
            leaseRegistrations =
                    List.copyOf(registrationsByLease.getOrDefault(response.getID(), List.of()));
        }
        for (Registration registration : leaseRegistrations) {
            registration.onResponse(response);
        }
    }

    private synchronized void backOff() {
        stream = Optional.empty();
        if (closed || registrationsByLease.isEmpty()) {
            return;
        }
        try {
            wait(RECONNECT_BACKOFF_MILLIS);
        } catch (InterruptedException e) {
            // This thread is private and is never interrupted.
            throw new AssertionError(e);
        }
    }

    private void failAll(StatusRuntimeException failure) {
        List<Registration> registrations;
        synchronized (this) {
            registrations = allRegistrations();
        }
        registrations.forEach(registration -> registration.complete(Optional.of(failure)));
    }

    private synchronized void remove(Registration registration) {
        List<Registration> leaseRegistrations = registrationsByLease.get(registration.id);
        if (leaseRegistrations != null) {
            leaseRegistrations.remove(registration);
            if (leaseRegistrations.isEmpty()) {
                registrationsByLease.remove(registration.id);
            }
        }
        if (registrationsByLease.isEmpty()) {
            // Unblocks the reader thread, which then exits.
            stream.ifPresent(BidiStream::close);
            notifyAll();
        }
    }

    @Override
    public void close() {
        List<Registration> registrations;
        synchronized (this) {
            closed = true;
            registrations = allRegistrations();
            stream.ifPresent(BidiStream::close);
            notifyAll();
        }
        registrations.forEach(registration -> registration.complete(Optional.empty()));
    }

    private final class Registration implements LeaseKeepAlive {
        private final long id;
        private final Consumer<LeaseKeepAliveResponse> onRenewal;
        private final CompletableFuture<Void> completion = new CompletableFuture<>();
        private long deadlineNanos;
        private Optional<Future<?>> timer = Optional.empty();

        Registration(long id, Consumer<LeaseKeepAliveResponse> onRenewal) {
            this.id = id;
            this.onRenewal = onRenewal;
            // The TTL is unknown until the first response. etcd's client uses the same initial
            // timeout.
            long initialTimeoutNanos = client.config().connectTimeout().plusSeconds(1).toNanos();
            this.deadlineNanos = System.nanoTime() + initialTimeoutNanos;
            this.timer = scheduleTimer(initialTimeoutNanos / 2);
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

        void sendKeepAlive() {
            Optional<BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> currentStream;
            synchronized (LeaseRenewer.this) {
                currentStream = stream;
            }
            currentStream.ifPresent(
                    s -> s.send(LeaseKeepAliveRequest.newBuilder().setID(id).build()));
        }

        void onResponse(LeaseKeepAliveResponse response) {
            if (response.getTTL() <= 0) {
                complete(Optional.of(leaseNotFoundStatus().asRuntimeException()));
                return;
            }
            long ttlNanos = TimeUnit.SECONDS.toNanos(response.getTTL());
            synchronized (this) {
                deadlineNanos = System.nanoTime() + ttlNanos;
                timer.ifPresent(t -> t.cancel(false));
                timer = scheduleTimer(ttlNanos / 3);
            }
            try {
                onRenewal.accept(response);
            } catch (RuntimeException | Error e) {
                // A failing listener must not affect other leases.
                LOG.log(System.Logger.Level.ERROR, "lease keep-alive listener failed", e);
            }
        }

        private Optional<Future<?>> scheduleTimer(long delayNanos) {
            if (completion.isDone()) {
                return Optional.empty();
            }
            try {
                return Optional.of(
                        client.timer()
                                .schedule(
                                        () -> client.executor().execute(this::onTimer),
                                        delayNanos,
                                        TimeUnit.NANOSECONDS));
            } catch (RejectedExecutionException e) {
                // The client is closed, and close() completes this registration.
                return Optional.empty();
            }
        }

        /** Sends a renewal, or reports the lease as lost if its deadline has passed. */
        private void onTimer() {
            long remainingNanos;
            synchronized (this) {
                remainingNanos = deadlineNanos - System.nanoTime();
            }
            if (remainingNanos <= 0) {
                complete(
                        Optional.of(
                                Status.DEADLINE_EXCEEDED
                                        .withDescription(
                                                "no keep-alive response within the lease TTL")
                                        .asRuntimeException()));
                return;
            }
            synchronized (this) {
                // Reschedules before sending. Otherwise, this could cancel the timer that a fast
                // response has just scheduled.
                timer.ifPresent(t -> t.cancel(false));
                // Waits half of the remaining time, which allows another attempt before the
                // deadline without flooding the server.
                timer =
                        scheduleTimer(
                                Math.max(remainingNanos / 2, TimeUnit.MILLISECONDS.toNanos(200)));
            }
            sendKeepAlive();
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
