package io.quorate.api.http.grpc;

import io.grpc.Status;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;

/**
 * The inbound half of a call. Splits DATA frames into length-prefixed gRPC messages, queues them
 * until they are requested, and returns flow-control credit to the peer as they are consumed.
 *
 * <p>Credit is normally returned when the call consumes a message, so a call that does not {@code
 * request} buffers at most one window. A message larger than half the window instead gets credit
 * during reassembly, provided that it is the next to be delivered, it has been requested, and the
 * connection's {@link ReassemblyBudget} has granted a reservation.
 *
 * <p>Thread-safe: the reader thread produces and the call's thread consumes. This monitor is last
 * in the lock order, and no callback runs under it.
 */
public final class MessageDeframer {
    /**
     * A received message.
     *
     * @param bytes the payload
     * @param compressed whether the payload is compressed with the algorithm named by {@code
     *     grpc-encoding}
     */
    public record Message(byte[] bytes, boolean compressed) {}

    private static final int PREFIX_BYTES = 5;
    private static final Runnable NO_OP = () -> {};

    private final int windowBytes;
    private final int maxMessageBytes;
    private final AtomicLong connectionBufferedBytes;
    private final ReassemblyBudget budget;

    /** Sends a WINDOW_UPDATE for the stream. */
    private final IntConsumer windowUpdateSender;

    private final ArrayDeque<Message> completeMessages = new ArrayDeque<>(2);
    private final byte[] prefix = new byte[PREFIX_BYTES];
    private int prefixBytesReceived;
    private byte @Nullable [] body;
    private int bodyBytesReceived;
    private int bodyLength;

    private long receiveWindow;
    private int pendingCredit;
    private int bufferedBytes;
    private int demand;

    /**
     * The early credit of the incomplete message: the bytes for which flow-control credit has been
     * returned before the message is consumed.
     */
    private int earlyCreditBytes;

    /**
     * The early credit of the oldest complete message that has not been consumed. Later messages in
     * the queue cannot have early credit.
     */
    private int completedEarlyCreditBytes;

    private boolean reassemblingLargeMessage;
    private boolean reservationGranted;
    private int reservationBytes;
    private boolean endStreamReceived;
    private boolean discarded;

    /**
     * Creates a deframer.
     *
     * @param demand the initial demand. It is 1 for a server call with a single request, whose
     *     handler starts only after that message has arrived
     */
    public MessageDeframer(
            int windowBytes,
            int maxMessageBytes,
            int demand,
            AtomicLong connectionBufferedBytes,
            ReassemblyBudget budget,
            IntConsumer windowUpdateSender) {
        this.windowBytes = windowBytes;
        this.receiveWindow = windowBytes;
        this.maxMessageBytes = maxMessageBytes;
        this.demand = demand;
        this.connectionBufferedBytes = connectionBufferedBytes;
        this.budget = budget;
        this.windowUpdateSender = windowUpdateSender;
    }

    /**
     * Processes the payload of a DATA frame.
     *
     * @param flowControlledBytes the size of the frame for flow control: payload and padding
     * @return the status with which the call must fail, or empty
     * @throws Http2ConnectionException FLOW_CONTROL_ERROR if the peer exceeds the window
     */
    public Optional<Status> onData(byte[] bytes, int offset, int length, int flowControlledBytes)
            throws Http2ConnectionException {
        // A large message must release its reservation before the next message begins.
        int remaining = remainingLargeMessageBytes();
        if (remaining == 0 || remaining >= length) {
            return processData(bytes, offset, length, flowControlledBytes);
        }
        processData(bytes, offset, remaining, remaining);
        return processData(
                bytes, offset + remaining, length - remaining, flowControlledBytes - remaining);
    }

    private synchronized int remainingLargeMessageBytes() {
        return reassemblingLargeMessage ? bodyLength - bodyBytesReceived : 0;
    }

    private Optional<Status> processData(
            byte[] bytes, int offset, int length, int flowControlledBytes)
            throws Http2ConnectionException {
        Optional<Status> failure;
        Runnable budgetAction;
        int increment;
        synchronized (this) {
            if (discarded) {
                return Optional.empty();
            }
            receiveWindow -= flowControlledBytes;
            if (receiveWindow < 0) {
                throw new Http2ConnectionException(
                        Http2ErrorCode.FLOW_CONTROL_ERROR, "DATA exceeds the stream window");
            }
            addBufferedBytes(length);
            failure = deframe(bytes, offset, offset + length);
            budgetAction = endReservation();
            returnEarlyCredit();
            increment = takeWindowIncrement(flowControlledBytes - length);
        }
        budgetAction.run();
        sendWindowUpdate(increment);
        return failure;
    }

    private Optional<Status> deframe(byte[] bytes, int start, int end) {
        int position = start;
        while (position < end) {
            if (body == null) {
                int count = Math.min(PREFIX_BYTES - prefixBytesReceived, end - position);
                System.arraycopy(bytes, position, prefix, prefixBytesReceived, count);
                prefixBytesReceived += count;
                position += count;
                if (prefixBytesReceived < PREFIX_BYTES) {
                    break;
                }
                Optional<Status> failure = startBody(end - position);
                if (failure.isPresent()) {
                    return failure;
                }
            }
            int count = Math.min(bodyLength - bodyBytesReceived, end - position);
            growBody(bodyBytesReceived + count);
            System.arraycopy(bytes, position, body, bodyBytesReceived, count);
            bodyBytesReceived += count;
            position += count;
            if (bodyBytesReceived == bodyLength) {
                completeMessage();
            }
        }
        return Optional.empty();
    }

    private Optional<Status> startBody(int availableBytes) {
        if (prefix[0] != 0 && prefix[0] != 1) {
            return Optional.of(
                    Status.INTERNAL.withDescription(
                            "grpc: received unexpected payload format " + (prefix[0] & 255)));
        }
        int length = Http2Frames.getInt(prefix, 1);
        if (length < 0 || length > maxMessageBytes) {
            // The message of grpc-go, which etcd's clients expect.
            return Optional.of(
                    Status.RESOURCE_EXHAUSTED.withDescription(
                            "grpc: received message larger than max ("
                                    + Integer.toUnsignedString(length)
                                    + " vs. "
                                    + maxMessageBytes
                                    + ")"));
        }
        bodyLength = length;
        bodyBytesReceived = 0;
        // The declared length is untrusted, so the buffer grows only with the bytes actually
        // received.
        body = new byte[Math.min(length, 2 * availableBytes)];
        reassemblingLargeMessage = length > windowBytes / 2 - PREFIX_BYTES;
        if (reassemblingLargeMessage) {
            reservationBytes = length;
            reservationGranted = budget.reserve(this, length);
        }
        return Optional.empty();
    }

    private void growBody(int requiredBytes) {
        byte[] current = Objects.requireNonNull(body);
        if (requiredBytes > current.length) {
            int capacity = Math.min(bodyLength, Math.max(requiredBytes, current.length * 2));
            body = Arrays.copyOf(current, capacity);
        }
    }

    private void completeMessage() {
        completeMessages.add(new Message(Objects.requireNonNull(body), prefix[0] == 1));
        if (earlyCreditBytes > 0) {
            completedEarlyCreditBytes = earlyCreditBytes;
            earlyCreditBytes = 0;
        }
        body = null;
        prefixBytesReceived = 0;
    }

    /**
     * Ends the reservation of a complete or discarded message. Complete messages count against the
     * connection's buffer limit instead.
     *
     * @return the action that updates the budget. Run it after releasing the monitor, because the
     *     budget may immediately call another deframer
     */
    private Runnable endReservation() {
        if (!reassemblingLargeMessage || body != null && !discarded) {
            return NO_OP;
        }
        reassemblingLargeMessage = false;
        if (!reservationGranted) {
            return () -> budget.cancel(this);
        }
        reservationGranted = false;
        int bytes = reservationBytes;
        return () -> budget.release(bytes);
    }

    /**
     * Returns flow-control credit for the received part of a large message, if that message has a
     * reservation, has been requested and is the next to be delivered.
     */
    private void returnEarlyCredit() {
        if (reassemblingLargeMessage
                && reservationGranted
                && demand > 0
                && completeMessages.isEmpty()) {
            int receivedBytes = PREFIX_BYTES + bodyBytesReceived;
            pendingCredit += receivedBytes - earlyCreditBytes;
            earlyCreditBytes = receivedBytes;
        }
    }

    /** Called when the budget grants the reservation for the message being reassembled. */
    void onReservationGranted(int bytes) {
        int increment;
        boolean staleGrant;
        synchronized (this) {
            staleGrant =
                    discarded
                            || !reassemblingLargeMessage
                            || reservationGranted
                            || bytes != reservationBytes;
            if (!staleGrant) {
                reservationGranted = true;
                returnEarlyCredit();
            }
            increment = takeWindowIncrement(0);
        }
        if (staleGrant) {
            budget.release(bytes);
        }
        sendWindowUpdate(increment);
    }

    /** Records that the peer has sent END_STREAM. */
    public synchronized void onEndStream() {
        endStreamReceived = true;
    }

    /** Adds demand for the given number of messages. */
    public void request(int count) {
        int increment;
        synchronized (this) {
            demand = (int) Math.min(Integer.MAX_VALUE, (long) demand + count);
            returnEarlyCredit();
            increment = takeWindowIncrement(0);
        }
        sendWindowUpdate(increment);
    }

    /** Clears the initial demand, so that only the handler's requests count from now on. */
    public synchronized void resetDemand() {
        demand = 0;
    }

    /**
     * Removes and returns the next message, if one is both available and requested, and returns its
     * flow-control credit.
     */
    public Optional<Message> poll() {
        Message message;
        int increment;
        synchronized (this) {
            if (demand == 0 || completeMessages.isEmpty()) {
                return Optional.empty();
            }
            demand--;
            message = completeMessages.poll();
            int bytes = PREFIX_BYTES + message.bytes().length;
            addBufferedBytes(-bytes);
            pendingCredit += bytes - completedEarlyCreditBytes;
            completedEarlyCreditBytes = 0;
            returnEarlyCredit();
            increment = takeWindowIncrement(0);
        }
        sendWindowUpdate(increment);
        return Optional.of(message);
    }

    /** Returns whether the peer has ended the stream and all messages have been consumed. */
    public synchronized boolean isExhausted() {
        return endStreamReceived && completeMessages.isEmpty();
    }

    /** Returns whether the peer ended the stream in the middle of a message. */
    public synchronized boolean isTruncated() {
        return endStreamReceived && (body != null || prefixBytesReceived > 0);
    }

    public synchronized boolean hasMessage() {
        return demand > 0 && !completeMessages.isEmpty();
    }

    /** Releases all buffered data and drops any that arrives later. */
    public void discard() {
        Runnable budgetAction;
        synchronized (this) {
            if (discarded) {
                return;
            }
            discarded = true;
            completeMessages.clear();
            body = null;
            addBufferedBytes(-bufferedBytes);
            budgetAction = endReservation();
        }
        budgetAction.run();
    }

    private void addBufferedBytes(int bytes) {
        bufferedBytes += bytes;
        connectionBufferedBytes.addAndGet(bytes);
    }

    /**
     * Returns the window increment to send now, which is 0 until a quarter of the window has
     * accumulated.
     */
    private int takeWindowIncrement(int extraCredit) {
        pendingCredit += extraCredit;
        if (endStreamReceived || pendingCredit < windowBytes / 4) {
            return 0;
        }
        int increment = pendingCredit;
        pendingCredit = 0;
        receiveWindow += increment;
        return increment;
    }

    private void sendWindowUpdate(int increment) {
        if (increment > 0) {
            windowUpdateSender.accept(increment);
        }
    }
}
