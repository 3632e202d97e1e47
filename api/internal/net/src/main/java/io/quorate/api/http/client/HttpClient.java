package io.quorate.api.http.client;

import io.quorate.api.common.MemberUrl;

import quorate.shaded.org.apache.hc.core5.io.CloseMode;
import quorate.shaded.org.apache.hc.core5.pool.PoolEntry;
import quorate.shaded.org.apache.hc.core5.pool.PoolReusePolicy;
import quorate.shaded.org.apache.hc.core5.pool.StrictConnPool;
import quorate.shaded.org.apache.hc.core5.util.TimeValue;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A blocking HTTP/1.1 client with a bounded connection pool, built on Apache HttpCore. Thread-safe.
 *
 * <p>A server may close an idle connection at any time (RFC 9112, section 9.5). Therefore only
 * idempotent requests use a pooled connection, and they are retried once on a new connection if it
 * fails. Any other request gets a new connection and is sent at most once. Redirects are not
 * followed.
 */
public final class HttpClient implements AutoCloseable {
    /** Bounds how long a changed DNS record or a revoked certificate goes unnoticed. */
    private static final long CONNECTION_LIFETIME_SECONDS = 60;

    private final TlsLayer tls;
    private final Optional<MemberUrl> proxy;
    private final Duration connectTimeout;
    private final StrictConnPool<MemberUrl, ClientConnection> pool;

    /** The origins with two {@linkplain TlsLayer#routing routes} whose first has failed. */
    private final Set<MemberUrl> onSecondRoute = ConcurrentHashMap.newKeySet();

    /** Cancelled by {@link #close}, because a pending timer keeps this class loaded. */
    private final Set<CompletableFuture<Void>> expiryTimers = ConcurrentHashMap.newKeySet();

    /**
     * Creates a client that connects directly. It starts no thread, and opens no socket until it is
     * used.
     *
     * @param tls the TLS layer for {@code https} and {@code unixs} URLs
     * @param connectTimeout the timeout for connecting to one address of a host, excluding the TLS
     *     handshake
     * @param maxConnections the maximum number of connections per origin; further requests wait for
     *     a free connection
     */
    public HttpClient(TlsLayer tls, Duration connectTimeout, int maxConnections) {
        this(tls, connectTimeout, maxConnections, Optional.empty());
    }

    /**
     * Creates a client that may connect through an HTTP proxy.
     *
     * @param proxy the proxy, which is contacted without TLS; {@code https} requests are tunneled
     *     with {@code CONNECT}
     */
    public HttpClient(
            TlsLayer tls, Duration connectTimeout, int maxConnections, Optional<MemberUrl> proxy) {
        this.tls = tls;
        this.proxy = proxy;
        this.connectTimeout = connectTimeout;
        this.pool =
                new StrictConnPool<>(
                        maxConnections,
                        Integer.MAX_VALUE,
                        TimeValue.ofSeconds(CONNECTION_LIFETIME_SECONDS),
                        PoolReusePolicy.LIFO,
                        null);
    }

    /**
     * Sends a request and reads the whole response, whatever its status. Name resolution is subject
     * to the resolver's timeouts, not to those of the request.
     *
     * @throws UnknownHostException if the host has no address; nothing was sent
     * @throws ConnectException if no address accepted the connection; nothing was sent
     * @throws SocketTimeoutException if a timeout expired
     * @throws InterruptedIOException if the thread was interrupted; its interrupt status stays set
     * @throws java.io.EOFException if the server closed the connection before the response ended
     * @throws ProtocolException if the response is malformed or exceeds a limit
     * @throws IOException on any other failure, and after {@link #close}
     */
    public Response send(MemberUrl origin, Request request) throws IOException {
        long start = System.nanoTime();
        List<MemberUrl> routes = tls.routing().routes(origin);
        if (routes.size() == 1) return send(routes.getFirst(), request, start);
        boolean second = onSecondRoute.contains(origin);
        try {
            return send(routes.get(second ? 1 : 0), request, start);
        } catch (ConnectException | UnknownHostException e) {
            // Both routes have the same address.
            throw e;
        } catch (IOException e) {
            if (second) onSecondRoute.remove(origin);
            else onSecondRoute.add(origin);
            if (!request.idempotent() || e instanceof InterruptedIOException) throw e;
            return send(routes.get(second ? 0 : 1), request, start);
        }
    }

    private Response send(MemberUrl origin, Request request, long start) throws IOException {
        long deadline = start + request.timeout().toNanos();
        long headerDeadline =
                start + Math.min(request.headerTimeout().toNanos(), request.timeout().toNanos());
        PoolEntry<MemberUrl, ClientConnection> entry = leaseConnection(origin, headerDeadline);
        try {
            ClientConnection pooledConnection = entry.getConnection();
            if (pooledConnection != null && request.idempotent()) {
                try {
                    return pooledConnection.exchange(request, headerDeadline, deadline);
                } catch (InterruptedIOException | ProtocolException e) {
                    throw e;
                } catch (IOException staleConnection) {
                    // Retried below.
                }
            }
            return replaceConnection(entry).exchange(request, headerDeadline, deadline);
        } catch (SocketTimeoutException e) {
            // The cause of this timeout has probably also broken the idle connections to the same
            // origin.
            pool.enumAvailable(idleEntry -> {
                if (idleEntry.getRoute().equals(origin)) {
                    idleEntry.discardConnection(CloseMode.IMMEDIATE);
                }
            });
            throw e;
        } finally {
            releaseConnection(entry);
        }
    }

    private ClientConnection replaceConnection(PoolEntry<MemberUrl, ClientConnection> entry)
            throws IOException {
        entry.discardConnection(CloseMode.IMMEDIATE);
        ClientConnection connection =
                new ClientConnection(entry.getRoute(), proxy, tls, connectTimeout);
        entry.assignConnection(connection);
        scheduleExpiry();
        return connection;
    }

    /** Closes the expired connections once a new one has reached its lifetime. */
    private void scheduleExpiry() throws IOException {
        var timer = new CompletableFuture<Void>();
        expiryTimers.add(timer);
        // Checked after the connection and the timer are stored, so that either this thread or
        // close() observes the other's write.
        if (pool.isShutdown()) {
            expiryTimers.remove(timer);
            throw closedException();
        }
        timer.completeOnTimeout(null, CONNECTION_LIFETIME_SECONDS + 1, TimeUnit.SECONDS)
                .thenRunAsync(() -> {
                    expiryTimers.remove(timer);
                    pool.closeExpired();
                });
    }

    private PoolEntry<MemberUrl, ClientConnection> leaseConnection(MemberUrl origin, long deadline)
            throws IOException {
        Future<PoolEntry<MemberUrl, ClientConnection>> lease;
        try {
            lease = pool.lease(origin, null);
        } catch (IllegalStateException shutDown) {
            throw closedException();
        }
        try {
            return lease.get(Math.max(1, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            cancelLease(lease);
            throw new SocketTimeoutException(
                    "timed out waiting for a free connection to " + origin);
        } catch (InterruptedException | CancellationException e) {
            cancelLease(lease);
            if (e instanceof InterruptedException) Thread.currentThread().interrupt();
            throw new InterruptedIOException("the request to " + origin + " was interrupted");
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        }
    }

    /**
     * Cancels a pool lease request, or releases its entry if the pool has granted it in the
     * meantime.
     */
    private void cancelLease(Future<PoolEntry<MemberUrl, ClientConnection>> lease) {
        lease.cancel(false);
        if (lease.state() == Future.State.SUCCESS) releaseConnection(lease.resultNow());
    }

    private void releaseConnection(PoolEntry<MemberUrl, ClientConnection> entry) {
        ClientConnection connection = entry.getConnection();
        boolean reusable =
                connection != null
                        && connection.isReusable()
                        && !entry.getValidityDeadline().isExpired();
        if (!reusable) entry.discardConnection(CloseMode.IMMEDIATE);
        pool.release(entry, reusable);
    }

    private static IOException closedException() {
        return new IOException("the HTTP client is closed");
    }

    /** Closes all connections. Requests that are using one fail. Idempotent. */
    @Override
    public void close() {
        pool.close(CloseMode.IMMEDIATE);
        expiryTimers.forEach(timer -> timer.cancel(false));
    }
}
