package io.quorate.api.http.memory;

import io.grpc.Attributes;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.memory.ServerMemory.Priority;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;

/**
 * The account through which one connection and its requests charge their input to the server's
 * memory. Until the client has authenticated, the charges also count against the {@link
 * UnauthenticatedAllowance}. Thread-safe.
 *
 * <p>A handler retains its connection even after the client has disconnected, so the connection
 * must stay charged until {@link #awaitReleased} returns.
 */
public final class ConnectionMemory {
    /** The attribute with a connection's account; absent if its listener keeps none. */
    public static final Attributes.Key<ConnectionMemory> KEY =
            Attributes.Key.create("io.quorate.api.http.memory");

    private final ServerMemory server;
    private final MemoryPool requests;

    /** Null if the client is authenticated. */
    private volatile UnauthenticatedAllowance.@Nullable Entry entry;

    // Guarded by this.
    private int requestCount;
    private int essentialCount;
    private boolean verifyingCredentials;
    private boolean verifiedBefore;

    /** Creates the account of a connection that needs no authentication. */
    public ConnectionMemory(ServerMemory server) {
        this.server = server;
        this.requests = server.requests();
    }

    /** Returns the account in a connection's attributes, or a new one if they have none. */
    public static ConnectionMemory of(Attributes attributes, ServerMemory server) {
        ConnectionMemory memory = attributes.get(KEY);
        return memory == null ? new ConnectionMemory(server) : memory;
    }

    public ServerMemory server() {
        return server;
    }

    // ---- Authentication

    /**
     * Puts a new connection into the allowance. Call this before any charge, and {@link #close}
     * when the connection has ended.
     *
     * @param fixedBytes what the caller has charged for the connection itself
     * @param listener identifies the listener for {@link UnauthenticatedAllowance#evictOldestOf}
     * @param evictor closes the connection; called on any thread, and must not block or take locks
     */
    public void markUnauthenticated(long fixedBytes, Object listener, Runnable evictor) {
        entry = server.unauthenticated().admit(fixedBytes, listener, evictor);
    }

    /** Takes the connection out of the allowance for good, unless it has been evicted. */
    public void markAuthenticated() {
        var current = entry;
        if (current != null && current.promote()) entry = null;
    }

    public boolean isAuthenticated() {
        return entry == null;
    }

    /**
     * Returns a task that authenticates the connection if a request has valid credentials, or null
     * if another request is being verified. The caller must run it; it may block.
     */
    synchronized @Nullable Runnable tryBeginVerification(HttpRequest head) {
        if (isAuthenticated() || verifyingCredentials) return null;
        verifyingCredentials = true;
        // On a busy server, the task may not start within the grace period. Only the first is
        // protected, or a client could stay young by sending requests.
        boolean first = !verifiedBefore;
        verifiedBefore = true;
        if (first) beginServerWork();
        return () -> verify(head, first);
    }

    private void verify(HttpRequest head, boolean endsServerWork) {
        try {
            CompletableFuture<Boolean> valid;
            try {
                valid = server.authenticator().verify(head);
            } finally {
                if (endsServerWork) endServerWork();
            }
            if (valid.join()) markAuthenticated();
        } finally {
            synchronized (this) {
                verifyingCredentials = false;
            }
        }
    }

    /**
     * Protects the connection from eviction until {@link #endServerWork}, because its client waits
     * for the server: for a step of the TLS handshake, or for a login. Calls may overlap.
     */
    public void beginServerWork() {
        var current = entry;
        if (current != null) current.addServerWork(1);
    }

    /** Ends the protection of {@link #beginServerWork}. */
    public void endServerWork() {
        var current = entry;
        if (current != null) current.addServerWork(-1);
    }

    /** Records input from the socket, which may be the progress of an upload. */
    public void recordReceived(int bytes) {
        var current = entry;
        if (current != null) current.recordReceived(bytes);
    }

    /** Takes a connection that has ended out of the allowance. Idempotent. */
    public void close() {
        var current = entry;
        if (current != null) current.close();
    }

    // ---- The connections pool

    boolean tryCharge(long bytes, Priority priority) {
        var current = entry;
        if (current != null && !current.tryAdd(bytes)) return false;
        if (server.tryCharge(bytes, priority)) return true;
        if (current != null) current.add(-bytes);
        return false;
    }

    void forceCharge(long bytes) {
        server.connections().forceAcquire(bytes);
        var current = entry;
        if (current != null) current.add(bytes);
    }

    void release(long bytes) {
        server.connections().release(bytes);
        var current = entry;
        if (current != null) current.add(-bytes);
    }

    // ---- The requests pool

    /**
     * Reserves bytes for a body if they fit. Never blocks.
     *
     * @param overtake whether to go ahead of the waiting reservations
     */
    boolean tryReserve(long bytes, boolean overtake) {
        var current = entry;
        if (current != null && !current.tryClaim(bytes)) return false;
        boolean granted =
                overtake
                        ? requests.tryAcquireWithin(bytes, requests.capacityBytes())
                        : requests.tryAcquire(bytes);
        if (current != null) current.settleClaim(bytes, granted);
        return granted;
    }

    /** Reserves bytes like {@link MemoryPool#acquireFor}. Eviction cancels the future. */
    CompletableFuture<Void> reserve(long bytes) {
        var current = entry;
        return current == null ? requests.acquireFor(this, bytes) : current.reserve(bytes);
    }

    void releaseReservation(long bytes) {
        var current = entry;
        if (current == null) {
            requests.release(bytes);
        } else {
            current.releaseReservation(bytes);
        }
    }

    // ---- Requests

    synchronized void addRequest(boolean essential) {
        requestCount++;
        if (essential) essentialCount++;
    }

    synchronized void removeRequest(boolean essential) {
        if (essential) essentialCount--;
        if (--requestCount == 0) notifyAll();
    }

    /** Returns the number of requests that use the reserve. */
    synchronized int essentialCount() {
        return essentialCount;
    }

    /** Blocks until no request holds memory, or the thread is interrupted. Keeps the interrupt. */
    public synchronized void awaitReleased() {
        try {
            while (requestCount > 0) wait();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
