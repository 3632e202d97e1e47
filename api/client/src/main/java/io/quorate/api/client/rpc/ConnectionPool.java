package io.quorate.api.client.rpc;

import io.grpc.Channel;
import io.grpc.Status;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.client.endpoint.ClientEndpoint;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Keeps one connection to each endpoint, and hands out the healthy ones round-robin. The others are
 * replaced in the background, with backoff, so no caller waits for a bad member while there is a
 * good one.
 *
 * <pre>
 *   disconnected --HTTP/2 SETTINGS--> healthy --avoid--> suspect --new connection--> healthy
 *        ^------------ closed ----------+------------------+
 * </pre>
 *
 * <p>A suspect connection is replaced even if it works. The new one can reach another member,
 * through a load balancer or another address of the host name. Until then, the suspect connection
 * is the last resort, because a member without a leader still serves serializable reads.
 *
 * <p>While callers wait, a slow connection attempt does not hold up the next one, as in Happy
 * Eyeballs (RFC 8305, section 5). The callers fail once every endpoint has failed.
 *
 * <p>Thread-safe. Nothing blocks or completes a future under the lock.
 */
final class ConnectionPool implements Connections {
    /** An attempt counts as slow after this fraction of the connect timeout. */
    private static final int SLOW_ATTEMPT_DIVISOR = 10;

    /** The state of one endpoint. Guarded by the lock of the pool. */
    private final class Endpoint {
        final ClientEndpoint address;
        final Backoff backoff = new Backoff(config);
        @Nullable GrpcClientConnection connection;
        boolean suspect;
        int startedAttempts;
        int pendingAttempts;
        long lastAttemptNanos = System.nanoTime();
        long backoffNanos;

        /** The failure of the latest connection attempt; null if it succeeded or there was none. */
        @Nullable ConnectionException failure;

        Endpoint(String text) {
            this.address = ClientEndpoint.parse(text, config.tls().isPresent());
        }

        boolean isUsable() {
            return connection != null && connection.isUsable();
        }

        boolean isHealthy() {
            return isUsable() && !suspect;
        }

        boolean isDue() {
            return System.nanoTime() - lastAttemptNanos >= backoffNanos;
        }

        boolean isAboutToConnect() {
            long slowNanos = config.connectTimeout().toNanos() / SLOW_ATTEMPT_DIVISOR;
            return pendingAttempts > 0 && System.nanoTime() - lastAttemptNanos < slowNanos;
        }
    }

    private final ClientConfig config;
    private final TlsSockets tlsSockets;
    private final Executor executor;
    private final ScheduledExecutorService timer;
    private final Consumer<List<ConnectionException>> failureListener;

    private final ReentrantLock lock = new ReentrantLock();

    // Guarded by the lock.
    private GrpcClientSettings settings;
    private List<Endpoint> endpoints;
    private int nextIndex;
    private final Set<CompletableFuture<Channel>> waiters = new LinkedHashSet<>();
    private final Set<Endpoint> failedWhileWaiting = new HashSet<>();
    private volatile boolean pollScheduled;
    private volatile boolean closed;

    /** Includes replaced connections, which a watch can keep open indefinitely. */
    private final List<GrpcClientConnection> connections = new ArrayList<>();

    /**
     * Creates a pool, which connects on first use.
     *
     * @param executor connects and reads, so it needs a thread for each task
     * @param failureListener receives the failure of each endpoint whenever none can be reached
     */
    ConnectionPool(
            ClientConfig config,
            GrpcClientSettings settings,
            Executor executor,
            ScheduledExecutorService timer,
            Consumer<List<ConnectionException>> failureListener) {
        this.config = config;
        this.tlsSockets = new TlsSockets(config.tls());
        this.settings = settings;
        this.executor = executor;
        this.timer = timer;
        this.failureListener = failureListener;
        this.endpoints = config.endpoints().stream().map(Endpoint::new).toList();
    }

    @Override
    public CompletableFuture<Channel> acquire() {
        var waiter = new CompletableFuture<Channel>();
        lock.lock();
        try {
            Endpoint healthy = closed ? null : next(Endpoint::isHealthy);
            if (healthy != null) {
                for (Endpoint other : endpoints) {
                    if (other.pendingAttempts == 0 && !other.isHealthy() && other.isDue()) {
                        startAttempt(other);
                    }
                }
                return CompletableFuture.completedFuture(healthy.connection);
            }
            if (waiters.isEmpty()) failedWhileWaiting.clear();
            waiters.add(waiter);
        } finally {
            lock.unlock();
        }
        serveWaiters();
        return waiter;
    }

    private @Nullable Endpoint next(Predicate<Endpoint> isEligible) {
        for (int i = 0; i < endpoints.size(); i++) {
            int index = (nextIndex + i) % endpoints.size();
            if (isEligible.test(endpoints.get(index))) {
                nextIndex = index + 1;
                return endpoints.get(index);
            }
        }
        return null;
    }

    private void serveWaiters() {
        GrpcClientConnection connection;
        List<CompletableFuture<Channel>> served;
        lock.lock();
        try {
            waiters.removeIf(CompletableFuture::isDone);
            if (waiters.isEmpty()) return;
            Endpoint endpoint = closed ? null : selectOrConnect();
            if (endpoint == null && !closed && !failedWhileWaiting.containsAll(endpoints)) {
                schedulePoll();
                return;
            }
            connection = endpoint == null ? null : endpoint.connection;
            served = List.copyOf(waiters);
            waiters.clear();
        } finally {
            lock.unlock();
        }
        if (connection != null) {
            served.forEach(waiter -> waiter.complete(connection));
        } else {
            Status failure = reportFailure();
            served.forEach(waiter -> waiter.completeExceptionally(failure.asRuntimeException()));
        }
    }

    /** Returns the endpoint for the waiting callers, or null if they cannot have one yet. */
    private @Nullable Endpoint selectOrConnect() {
        Endpoint healthy = next(Endpoint::isHealthy);
        if (healthy != null) return healthy;
        if (failedWhileWaiting.containsAll(endpoints)) return next(Endpoint::isUsable);
        if (endpoints.stream().noneMatch(Endpoint::isAboutToConnect)) {
            Endpoint due = next(Endpoint::isDue);
            if (due != null) startAttempt(due);
        }
        boolean connecting = endpoints.stream().anyMatch(endpoint -> endpoint.pendingAttempts > 0);
        return connecting ? null : next(Endpoint::isUsable);
    }

    private void schedulePoll() {
        if (pollScheduled) return;
        pollScheduled = true;
        Runnable poll =
                () -> {
                    pollScheduled = false;
                    serveWaiters();
                };
        var unused =
                timer.schedule(() -> executor.execute(poll), POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private Status reportFailure() {
        if (isClosed()) return Statuses.CLIENT_CLOSED;
        List<ConnectionException> failures = latestFailures();
        failureListener.accept(failures);
        if (failures.isEmpty()) return Status.UNAVAILABLE.withDescription("connection closed");
        return Status.UNAVAILABLE
                .withDescription("connection error: " + failures.getLast().getMessage())
                .withCause(failures.getLast());
    }

    private void startAttempt(Endpoint endpoint) {
        endpoint.lastAttemptNanos = System.nanoTime();
        endpoint.backoffNanos = endpoint.backoff.nextDelayNanos(endpoint.lastAttemptNanos);
        endpoint.pendingAttempts++;
        int attempt = endpoint.startedAttempts++;
        GrpcClientSettings currentSettings = settings;
        try {
            executor.execute(() -> connect(endpoint, attempt, currentSettings));
        } catch (RuntimeException | Error e) {
            onConnectFailed(endpoint, e);
        }
    }

    private void connect(Endpoint endpoint, int attempt, GrpcClientSettings usedSettings) {
        try {
            onConnected(
                    endpoint,
                    SocketConnection.open(
                            endpoint.address,
                            attempt,
                            tlsSockets,
                            config.connectTimeout(),
                            usedSettings,
                            executor,
                            timer,
                            () -> onTooManyPings(usedSettings)));
        } catch (IOException | RuntimeException | Error e) {
            onConnectFailed(endpoint, e);
        }
        serveWaiters();
    }

    private void onConnected(Endpoint endpoint, GrpcClientConnection connection) {
        GrpcClientConnection surplus = connection;
        lock.lock();
        try {
            endpoint.pendingAttempts--;
            connections.removeIf(old -> !old.isUsable() && old.activeCallCount() == 0);
            connections.add(connection);
            if (!closed && endpoints.contains(endpoint) && !endpoint.isHealthy()) {
                surplus = endpoint.connection;
                endpoint.connection = connection;
                endpoint.suspect = false;
                endpoint.failure = null;
                failedWhileWaiting.remove(endpoint);
            }
        } finally {
            lock.unlock();
        }
        if (surplus == null) return;
        if (surplus.activeCallCount() == 0 && isClosed()) {
            surplus.disconnected("the client was closed");
        } else surplus.shutdown();
    }

    private void onConnectFailed(Endpoint endpoint, Throwable e) {
        lock.lock();
        try {
            endpoint.pendingAttempts--;
            if (endpoint.isHealthy()) return;
            endpoint.failure =
                    e instanceof ConnectionException failure
                            ? failure
                            : ConnectionFailures.fromDial(endpoint.address, e);
            failedWhileWaiting.add(endpoint);
        } finally {
            lock.unlock();
        }
    }

    /** Doubles the keepalive interval of later connections (gRFC A8). */
    private void onTooManyPings(GrpcClientSettings rejected) {
        lock.lock();
        try {
            settings =
                    rejected.withKeepAlive(
                            rejected.keepAliveInterval().multipliedBy(2),
                            rejected.keepAliveTimeout(),
                            rejected.keepAliveWithoutCalls());
        } finally {
            lock.unlock();
        }
    }

    @Override
    public List<ConnectionException> latestFailures() {
        lock.lock();
        try {
            return endpoints.stream()
                    .map(endpoint -> endpoint.failure)
                    .filter(Objects::nonNull)
                    .toList();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public Optional<ClientEndpoint> endpointOf(Channel connection) {
        lock.lock();
        try {
            return endpoints.stream()
                    .filter(endpoint -> endpoint.connection == connection)
                    .map(endpoint -> endpoint.address)
                    .findFirst();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void avoid(ClientEndpoint address) {
        lock.lock();
        try {
            for (Endpoint endpoint : endpoints) {
                if (endpoint.address.equals(address)) endpoint.suspect = true;
            }
        } finally {
            lock.unlock();
        }
    }

    /** Replaces the endpoints. Connections to removed ones close once their RPCs have completed. */
    void replaceEndpoints(List<String> texts) {
        List<Endpoint> requested = texts.stream().map(Endpoint::new).toList();
        List<GrpcClientConnection> dropped = new ArrayList<>();
        lock.lock();
        try {
            Map<ClientEndpoint, Endpoint> previous = new HashMap<>();
            endpoints.forEach(endpoint -> previous.put(endpoint.address, endpoint));
            List<Endpoint> next =
                    requested.stream().map(e -> previous.getOrDefault(e.address, e)).toList();
            for (Endpoint endpoint : endpoints) {
                if (!next.contains(endpoint) && endpoint.connection != null) {
                    dropped.add(endpoint.connection);
                }
            }
            endpoints = next;
            nextIndex = 0;
        } finally {
            lock.unlock();
        }
        dropped.forEach(GrpcClientConnection::shutdown);
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        List<GrpcClientConnection> open;
        lock.lock();
        try {
            closed = true;
            open = List.copyOf(connections);
        } finally {
            lock.unlock();
        }
        open.forEach(connection -> connection.shutdownNow(Statuses.CLIENT_CLOSED));
        serveWaiters();
    }
}
