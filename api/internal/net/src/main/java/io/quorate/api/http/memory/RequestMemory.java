package io.quorate.api.http.memory;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.memory.ServerMemory.Priority;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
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
 * <p>Thread-safe. This monitor is last in the lock order.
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

    /** Also the connection's key for fair queuing. */
    private final ConnectionRequests connection;

    private final BufferCharge inputCharge;
    private final BufferCharge outputCharge;
    private long inputBytes;

    /** Completes when the reservation is granted; null if there is no reservation. */
    private @Nullable CompletableFuture<Void> reservation;

    private MemoryPool reservationPool;
    private long reservationBytes;
    private int references = 2;
    private boolean cancelled;
    private boolean retained;

    private RequestMemory(
            ServerMemory memory,
            long fixedBytes,
            boolean longLived,
            boolean essential,
            ConnectionRequests connection) {
        this.memory = memory;
        this.fixedBytes = fixedBytes;
        this.longLived = longLived;
        this.essential = essential;
        this.connection = connection;
        connection.add(essential);
        this.inputCharge = new BufferCharge(memory);
        this.outputCharge = new BufferCharge(memory);
        this.reservationPool = memory.requests();
    }

    /**
     * Charges the fixed cost of a new request. Never blocks. The result has two references, one for
     * the connection and one for the handler; see {@link #release}.
     *
     * @param target the path and query
     * @param connection one instance per connection
     * @return null if the request must be rejected
     */
    public static @Nullable RequestMemory tryAdmit(
            ServerMemory memory, String target, long fixedBytes, ConnectionRequests connection) {
        boolean longLived = memory.classifier().isLongLived(target);
        if (memory.tryCharge(fixedBytes, longLived ? Priority.LONG_LIVED : Priority.NORMAL)) {
            return new RequestMemory(memory, fixedBytes, longLived, false, connection);
        }
        if (connection.essentialCount() < MAX_ESSENTIAL_REQUESTS
                && memory.classifier().isEssential(target)
                && memory.tryCharge(fixedBytes, Priority.ESSENTIAL)) {
            return new RequestMemory(memory, fixedBytes, longLived, true, connection);
        }
        memory.connections().recordRejection();
        return null;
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
        if (request.isDone()) return true;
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
        retained = longLived;
        long bytes = reservedBytes();
        if (!longLived || bytes == 0 || reservationPool == memory.connections()) return true;
        if (!memory.tryCharge(bytes, Priority.LONG_LIVED)) return reject();
        dropReservation();
        hold(memory.connections(), bytes);
        return true;
    }

    /** Returns whether the reservation belongs to a complete, long-lived request. */
    public synchronized boolean isRetained() {
        return retained;
    }

    /** Returns the size of the reservation, or 0 if it has not been granted. */
    public synchronized long reservedBytes() {
        return reservation != null && reservation.isDone() ? reservationBytes : 0;
    }

    /** Returns whether a reservation has been requested but not granted. */
    public synchronized boolean isWaiting() {
        return reservation != null && !reservation.isDone();
    }

    /** Withdraws a waiting reservation, and refuses later ones. A granted one is kept. */
    public synchronized void cancel() {
        cancelled = true;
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
        cancelled = true;
        dropReservation();
        inputCharge.close();
        outputCharge.close();
        memory.connections().release(fixedBytes);
        connection.remove(essential);
    }

    /** Resizes the reservation without waiting. If that fails, the reservation is released. */
    private boolean tryResizeReservation(long requestedBytes) {
        MemoryPool requests = memory.requests();
        long bytes = Math.min(requestedBytes, requests.capacityBytes());
        long reserved = reservedBytes();
        if (requestedBytes <= FREE_BYTES) {
            dropReservation();
        } else if (bytes <= reserved) {
            reservationPool.release(reserved - bytes);
            reservationBytes = bytes;
        } else if (reserved > 0
                && reservationPool == requests
                && requests.tryAcquireWithin(bytes - reserved, requests.capacityBytes())) {
            // Overtakes the waiting requests, which need this one to finish.
            reservationBytes = bytes;
        } else {
            dropReservation();
            if (cancelled) return false;
            if (requests.tryAcquire(bytes)) {
                hold(requests, bytes);
            } else if (bytes <= MAX_OPPORTUNISTIC_BYTES
                    && memory.tryCharge(bytes, Priority.OPPORTUNISTIC)) {
                hold(memory.connections(), bytes);
            } else {
                return false;
            }
        }
        updateInputCharge();
        return true;
    }

    private void hold(MemoryPool pool, long bytes) {
        reservation = GRANTED;
        reservationPool = pool;
        reservationBytes = bytes;
    }

    private CompletableFuture<Void> enqueue(long bytes) {
        reservationPool = memory.requests();
        reservationBytes = Math.min(bytes, reservationPool.capacityBytes());
        reservation = reservationPool.acquireFor(connection, reservationBytes);
        return reservation;
    }

    private void dropReservation() {
        if (reservation != null && !reservation.cancel(false)) {
            reservationPool.release(reservationBytes);
        }
        reservation = null;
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
