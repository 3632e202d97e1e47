package io.quorate.proxy.upstream;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.MessageTooLargeException;
import io.quorate.api.http.grpc.client.ResponseBudget;
import io.quorate.api.http.memory.BufferCharge;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.memory.ServerMemory.Priority;

import org.jspecify.annotations.Nullable;

import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Charges the members' responses from their first byte until they have been passed on. Thread-safe.
 *
 * <p>This mirrors how a server charges requests. What flow control lets a member send unasked is
 * charged to the connections pool, and the call fails if it does not fit. A large message waits for
 * a reservation in the responses pool, which has the shares of the state and the storage that a
 * proxy lacks. If either pool is contended, the server resets the streams of stalled clients.
 */
public final class ResponseMemory {
    private static final Status OVERLOADED =
            Status.RESOURCE_EXHAUSTED.withDescription(
                    "the gRPC proxy has no memory for the response, although a write may have been"
                            + " applied; retry reads with a backoff, or raise the proxy's memory limit");

    private static final int MIB = 1 << 20;
    private static final int ARRAY_HEADER_BYTES = 16;

    /** The charge of the unary call that the current thread serves. */
    private static final ScopedValue<Charge> CURRENT = ScopedValue.newInstance();

    private final ServerMemory memory;
    private final MemoryPool pool;
    private final int maxReceiveBytes;

    /** The number of calls that are sending each cached response. Guarded by this. */
    private final Map<byte[], Integer> sharedResponses = new IdentityHashMap<>();

    /**
     * Creates the accounting for one proxy.
     *
     * @param maxReceiveBytes the configured size limit of a response
     */
    public ResponseMemory(ServerMemory memory, int maxReceiveBytes) {
        MemoryBudget budget = memory.budget();
        this.memory = memory;
        this.pool = budget.responses().partition(budget.stateBytes() + budget.storageBytes());
        this.maxReceiveBytes = maxReceiveBytes;
    }

    /** Returns the pool for large responses. */
    public MemoryPool pool() {
        return pool;
    }

    /**
     * Returns the heap that an array occupies. G1 gives whole regions to an array above half a
     * region, and the launcher chooses regions of 1 or 2 MiB.
     */
    public static long heapBytes(long length) {
        long bytes = length + ARRAY_HEADER_BYTES;
        if (bytes <= MIB / 2) return length;
        return bytes <= MIB ? MIB : Math.ceilDiv(bytes, 2 * MIB) * 2 * MIB;
    }

    /** Adds the next step to a status that reports a response above the proxy's size limit. */
    public static Status explain(Status status) {
        return status.getCause() instanceof MessageTooLargeException
                ? status.withDescription(
                        status.getDescription()
                                + ": the gRPC proxy cannot forward this response, although a write"
                                + " may have been applied; request fewer keys, connect to a member,"
                                + " or raise the proxy's memory limit or --max-recv-bytes")
                : status;
    }

    /**
     * Invokes a unary call, and keeps its response charged until the sender has returned.
     *
     * @throws io.grpc.StatusRuntimeException if the call fails or the response does not fit
     */
    public void forward(
            UnaryCall call, byte[] request, CallerMetadata caller, Consumer<byte[]> sender) {
        try (Charge charge = new Charge(0)) {
            byte[] response =
                    ScopedValue.where(CURRENT, charge).call(() -> call.invoke(request, caller));
            if (charge.hasStarted() || response.length <= BufferCharge.FREE_BYTES) {
                sender.accept(response);
                return;
            }
            // A slow client can retain a cached response long after the cache has evicted it.
            retainShared(response);
            try {
                sender.accept(response);
            } finally {
                releaseShared(response);
            }
        }
    }

    private synchronized void retainShared(byte[] response) {
        if (!sharedResponses.containsKey(response)
                && !memory.tryCharge(response.length, priorityOf(response.length))) {
            throw reject().asRuntimeException();
        }
        sharedResponses.merge(response, 1, Integer::sum);
    }

    private synchronized void releaseShared(byte[] response) {
        if (sharedResponses.merge(response, -1, Integer::sum) == 0) {
            sharedResponses.remove(response);
            memory.connections().release(response.length);
        }
    }

    /**
     * Returns the options for a unary call. Outside {@link #forward}, the call is the proxy's own
     * and is not charged.
     *
     * @param copies how many times its size a response occupies while it is processed
     */
    CallOptions unaryOptions(int copies) {
        return CURRENT.isBound() ? CURRENT.get().options(copies) : CallOptions.DEFAULT;
    }

    /**
     * Returns the options for one streaming call.
     *
     * @param copies how many times its size a response occupies while it is processed
     * @param prepaidBytes the buffered data that the caller has already charged
     */
    public CallOptions streamOptions(int copies, long prepaidBytes) {
        return new Charge(prepaidBytes).options(copies);
    }

    private static Priority priorityOf(long bytes) {
        Priority priority = BufferCharge.priorityOf(bytes);
        return priority == Priority.BULK ? Priority.RELAYED : priority;
    }

    private Status reject() {
        pool.recordRejection();
        return OVERLOADED;
    }

    /** The memory of one call. It never waits for the pool while it holds a part of it. */
    private final class Charge implements ResponseBudget, AutoCloseable {
        private final BufferCharge buffer = new BufferCharge(memory);
        private final long prepaidBytes;

        // Guarded by this.
        private int copies;
        private Runnable resume = () -> {};
        private Consumer<Status> abort = status -> {};
        private boolean started;
        private boolean closed;
        private @Nullable CompletableFuture<Void> reservation;
        private int messageBytes;
        private long reservationBytes;

        Charge(long prepaidBytes) {
            this.prepaidBytes = prepaidBytes;
        }

        synchronized CallOptions options(int responseCopies) {
            copies = responseCopies;
            int maxBytes = Math.clamp(pool.capacityBytes() / copies, 1, maxReceiveBytes);
            return CallOptions.DEFAULT.withOption(OPTION, this).withMaxInboundMessageSize(maxBytes);
        }

        synchronized boolean hasStarted() {
            return started;
        }

        @Override
        public synchronized void onStart(Runnable onResume, Consumer<Status> onAbort) {
            releaseReservation();
            resume = onResume;
            abort = onAbort;
            started = true;
        }

        @Override
        public synchronized Optional<Status> setBufferedBytes(long bytes) {
            long unreservedBytes = bytes - prepaidBytes - (isGranted() ? messageBytes : 0);
            // No array exceeds the flow-control window without a reservation.
            unreservedBytes = Math.max(unreservedBytes, Math.min(heapBytes(unreservedBytes), MIB));
            return buffer.tryResize(unreservedBytes, priorityOf(unreservedBytes))
                    ? Optional.empty()
                    : Optional.of(reject());
        }

        @Override
        public synchronized boolean tryReserve(int bytes) {
            if (reservation != null || closed) return isGranted();
            messageBytes = bytes;
            reservationBytes = copies * heapBytes(bytes);
            // Each call is its own owner, so that a smaller response overtakes larger ones.
            reservation = pool.acquireFor(this, reservationBytes);
            if (isGranted()) return true;
            Runnable onGranted = resume;
            Consumer<Status> onTimeout = abort;
            var _ =
                    reservation
                            .orTimeout(ServerMemory.MAX_WAIT.toNanos(), TimeUnit.NANOSECONDS)
                            .whenCompleteAsync(
                                    (granted, failure) -> {
                                        if (failure == null) {
                                            onGranted.run();
                                        } else if (failure instanceof TimeoutException) {
                                            onTimeout.accept(reject());
                                        }
                                    },
                                    Thread::startVirtualThread);
            return false;
        }

        private boolean isGranted() {
            return reservation != null && reservation.state() == Future.State.SUCCESS;
        }

        @Override
        public synchronized void releaseReservation() {
            if (reservation != null && !reservation.cancel(false) && isGranted()) {
                pool.release(reservationBytes);
            }
            reservation = null;
        }

        @Override
        public synchronized void close() {
            closed = true;
            releaseReservation();
            buffer.close();
        }
    }
}
