package io.quorate.api.http.memory;

import io.quorate.api.common.MemberScope;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.memory.ServerMemory.Priority;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The memory of one request: a fixed cost, the input that has not been processed, and a reservation
 * for the body.
 *
 * <p>Flow control lets a client send one window without asking, so that input is charged to the
 * connections pool, and the request fails if it does not fit. Anything more needs a reservation in
 * the requests pool, which waiting connections share fairly. A request never waits for that pool
 * while it holds a part of it.
 *
 * <p>Thread-safe. Only the monitors of this package are taken under this one.
 */
public final class RequestMemory {
    /** The size up to which a body is covered by the fixed cost. */
    private static final int FREE_BYTES = 2 << 10;

    /**
     * The size up to which a body may use spare room in the connections pool instead of waiting.
     */
    private static final int MAX_OPPORTUNISTIC_BYTES = 256 << 10;

    /** The number of requests of one connection that may use the reserve. */
    private static final int MAX_ESSENTIAL_REQUESTS = 16;

    /** The cost of a header field beyond its characters: two strings, and their copies. */
    private static final int HEADER_FIELD_BYTES = 96;

    private static final CompletableFuture<Void> GRANTED = CompletableFuture.completedFuture(null);

    private final ServerMemory memory;
    private final long fixedBytes;
    private final boolean longLived;
    private final boolean essential;
    private final boolean login;
    private final ConnectionMemory connection;
    private final BufferCharge inputCharge;
    private final BufferCharge outputCharge;
    private long inputBytes;

    /** Completes when the reservation is granted; null if there is no reservation. */
    private @Nullable CompletableFuture<Void> reservation;

    /** Whether the reservation is held in the connections pool instead of the requests pool. */
    private boolean inConnectionsPool;

    private long reservationBytes;
    private int references = 2;
    private boolean cancelled;
    private boolean retained;
    private boolean loggingIn;

    private RequestMemory(
            ConnectionMemory connection,
            String target,
            long fixedBytes,
            boolean longLived,
            boolean essential) {
        this.memory = connection.server();
        this.fixedBytes = fixedBytes;
        this.longLived = longLived;
        this.essential = essential;
        this.login = !connection.isAuthenticated() && memory.authenticator().isLogin(target);
        this.connection = connection;
        connection.addRequest(essential);
        this.inputCharge = new BufferCharge(connection);
        this.outputCharge = new BufferCharge(connection);
    }

    /**
     * Charges the fixed cost of a new request. Never blocks. The result has two references, one for
     * the connection and one for the handler; see {@link #release}.
     *
     * @param target the path and query
     * @return null if the request must be rejected
     */
    public static @Nullable RequestMemory tryAdmit(
            ConnectionMemory connection, String target, long fixedBytes) {
        ServerMemory memory = connection.server();
        boolean longLived = memory.classifier().isLongLived(target);
        if (connection.tryCharge(fixedBytes, longLived ? Priority.LONG_LIVED : Priority.NORMAL)) {
            return new RequestMemory(connection, target, fixedBytes, longLived, false);
        }
        if (connection.essentialCount() < MAX_ESSENTIAL_REQUESTS
                && memory.classifier().isEssential(target)
                && connection.tryCharge(fixedBytes, Priority.ESSENTIAL)) {
            return new RequestMemory(connection, target, fixedBytes, longLived, true);
        }
        memory.connections().recordRejection();
        return null;
    }

    /**
     * Authenticates the connection, if it is not yet, by the head of this request, so that the body
     * does not wait among those of unauthenticated clients. Never blocks: credentials are verified
     * on another thread, and the request proceeds meanwhile.
     */
    public void authenticate(HttpRequest head) {
        if (!memory.authenticator().isEnabled()) {
            // The body of a watch need never end.
            if (longLived) connection.markAuthenticated();
        } else if (!login) {
            Runnable verification = connection.tryBeginVerification(head);
            if (verification != null) MemberScope.virtualThread().start(keepDuring(verification));
        }
    }

    /** Records that the request, or one message of a request stream, has arrived in full. */
    public void markComplete() {
        if (connection.isAuthenticated()) return;
        if (!memory.authenticator().isEnabled()) {
            connection.markAuthenticated();
        } else if (login) {
            setLoggingIn(true);
        }
    }

    private synchronized void setLoggingIn(boolean active) {
        if (loggingIn == active || (active && cancelled)) return;
        loggingIn = active;
        if (active) {
            connection.beginServerWork();
        } else {
            connection.endServerWork();
        }
    }

    /** Estimates the heap, in bytes, that parsed headers occupy. */
    public static long headerBytes(int textBytes, int fieldCount) {
        return 2L * textBytes + (long) fieldCount * HEADER_FIELD_BYTES;
    }

    /**
     * Sets the size of the input that has not been processed. What the reservation does not cover
     * is charged.
     *
     * @return false if the request must fail because the input does not fit
     */
    public synchronized boolean setInputBytes(long bytes) {
        inputBytes = bytes;
        if (inputCharge.tryResize(bytes - reservedBytes())) return true;
        memory.connections().recordRejection();
        return false;
    }

    /** Sets the size of a response that has been admitted, but is not queued yet. */
    public void setOutputBytes(long bytes) {
        outputCharge.forceResize(bytes);
    }

    /**
     * Requests a reservation, unless one has been requested already. Never blocks.
     *
     * @param onGranted runs on the executor when a reservation that had to wait is granted
     * @return whether the reservation is held
     */
    public synchronized boolean reserveAsync(long bytes, Runnable onGranted, Executor executor) {
        if (cancelled) return false;
        if (reservation != null) return reservedBytes() > 0;
        CompletableFuture<Void> request = enqueue(bytes);
        if (request.isDone()) return reservedBytes() > 0;
        var unused = request.thenRunAsync(onGranted, executor);
        return false;
    }

    /**
     * Sets the size of the reservation, blocking for at most 30 s. A size above the capacity of the
     * requests pool reserves all of it.
     *
     * @param bytes the new size; 0 releases the reservation
     * @param heldBytes the memory that the caller holds while it waits
     * @return false if the request must be rejected, in which case nothing remains reserved
     */
    public boolean reserve(long bytes, long heldBytes) {
        CompletableFuture<Void> request;
        synchronized (this) {
            if (tryResizeReservation(bytes)) return true;
            if (cancelled) return false;
            if (!inputCharge.tryResize(inputBytes + heldBytes)) return reject();
            request = enqueue(bytes);
        }
        try {
            request.get(ServerMemory.MAX_WAIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (CancellationException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return reject();
        } catch (ExecutionException | TimeoutException e) {
            return reject();
        }
        updateInputCharge();
        return true;
    }

    /** Sets the size of the reservation for a body whose handler holds what is reserved so far. */
    public boolean reserve(long bytes) {
        return reserve(bytes, reservedBytes());
    }

    /**
     * Moves the reservation of a long-lived request to the connections pool, so that it cannot
     * block large requests indefinitely.
     *
     * @return false if the request must be rejected
     */
    public synchronized boolean retain() {
        markComplete();
        retained = longLived;
        long bytes = reservedBytes();
        if (!longLived || bytes == 0 || inConnectionsPool) return true;
        if (!connection.tryCharge(bytes, Priority.LONG_LIVED)) return reject();
        dropReservation();
        hold(true, bytes);
        return true;
    }

    /** Returns whether the reservation belongs to a complete, long-lived request. */
    public synchronized boolean isRetained() {
        return retained;
    }

    /** Returns the size of the reservation, or 0 if it has not been granted. */
    public synchronized long reservedBytes() {
        return reservation != null && reservation.state() == Future.State.SUCCESS
                ? reservationBytes
                : 0;
    }

    /** Returns whether a reservation has been requested but not granted. */
    public synchronized boolean isWaiting() {
        return reservation != null && !reservation.isDone();
    }

    /**
     * Records that the request has been answered or abandoned. Withdraws a waiting reservation, and
     * refuses later ones. A granted one is kept.
     */
    public synchronized void cancel() {
        cancelled = true;
        setLoggingIn(false);
        if (isWaiting()) dropReservation();
    }

    /**
     * Adds a reference, unless the memory has been released.
     *
     * @return a task that runs the given one and then drops the reference
     */
    public synchronized Runnable keepDuring(Runnable task) {
        if (references <= 0) return task;
        references++;
        return () -> {
            try {
                task.run();
            } finally {
                release();
            }
        };
    }

    /** Drops a reference. The last call releases all memory. */
    public synchronized void release() {
        if (--references != 0) return;
        cancel();
        dropReservation();
        inputCharge.close();
        outputCharge.close();
        connection.release(fixedBytes);
        connection.removeRequest(essential);
    }

    /** Resizes the reservation without waiting. If that fails, the reservation is released. */
    private boolean tryResizeReservation(long requestedBytes) {
        long bytes = Math.min(requestedBytes, memory.requests().capacityBytes());
        long reserved = reservedBytes();
        if (requestedBytes <= FREE_BYTES) {
            dropReservation();
        } else if (bytes <= reserved) {
            releaseReserved(reserved - bytes);
            reservationBytes = bytes;
        } else if (reserved > 0
                && !inConnectionsPool
                && connection.tryReserve(bytes - reserved, true)) {
            // Overtakes the waiting requests, which need this one to finish.
            reservationBytes = bytes;
        } else {
            dropReservation();
            if (cancelled) return false;
            if (connection.tryReserve(bytes, false)) {
                hold(false, bytes);
            } else if (bytes <= MAX_OPPORTUNISTIC_BYTES
                    && connection.tryCharge(bytes, Priority.OPPORTUNISTIC)) {
                hold(true, bytes);
            } else {
                return false;
            }
        }
        updateInputCharge();
        return true;
    }

    private void hold(boolean connectionsPool, long bytes) {
        reservation = GRANTED;
        inConnectionsPool = connectionsPool;
        reservationBytes = bytes;
    }

    private CompletableFuture<Void> enqueue(long bytes) {
        inConnectionsPool = false;
        reservationBytes = Math.min(bytes, memory.requests().capacityBytes());
        reservation = connection.reserve(reservationBytes);
        return reservation;
    }

    private void dropReservation() {
        if (reservation != null && !reservation.cancel(false)) {
            releaseReserved(reservationBytes);
        }
        reservation = null;
    }

    private void releaseReserved(long bytes) {
        if (inConnectionsPool) {
            connection.release(bytes);
        } else {
            connection.releaseReservation(bytes);
        }
    }

    private synchronized void updateInputCharge() {
        inputCharge.forceResize(inputBytes - reservedBytes());
    }

    private synchronized boolean reject() {
        dropReservation();
        updateInputCharge();
        memory.requests().recordRejection();
        return false;
    }
}
