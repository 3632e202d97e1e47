package io.quorate.api.http.grpc;

import io.grpc.Status;
import io.quorate.api.http.MessageTooLargeException;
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
 * request} buffers at most one window. A message larger than half the window instead gets credit in
 * advance, provided that it is the next to be delivered, it has been requested, and the {@link
 * ReassemblyBudget} has granted a reservation.
 *
 * <p>Thread-safe: the reader thread produces and the call's thread consumes. Only the budget is
 * called under this monitor.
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

    /** How much of a refused message is kept to identify it. */
    private static final int MAX_HEAD_BYTES = 128;

    /** The heap that a queued message occupies beyond its payload. */
    private static final int MESSAGE_OVERHEAD_BYTES = 48;

    /**
     * How far credit may run ahead of a large message. Once a TLS key is due for renewal, the JDK
     * requests a key update for each record in flight, and Go's client tolerates only 16 in a row.
     */
    private static final int MAX_ADVANCE_CREDIT_BYTES = 128 << 10;

    private final int windowBytes;
    private final int maxMessageBytes;
    private final AtomicLong connectionBufferedBytes;
    private final ReassemblyBudget budget;

    /** Sends a WINDOW_UPDATE for the stream. */
    private final IntConsumer windowUpdateSender;

    private ArrayDeque<Message> completeMessages = new ArrayDeque<>(2);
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
        Optional<Status> failure;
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
            returnEarlyCredit();
            increment = takeWindowIncrement(flowControlledBytes - length);
        }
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
                Optional<Status> failure = startBody(bytes, position, end - position);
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

    private Optional<Status> startBody(byte[] bytes, int offset, int availableBytes) {
        if (prefix[0] != 0 && prefix[0] != 1) {
            return Optional.of(
                    Status.INTERNAL.withDescription(
                            "grpc: received unexpected payload format " + (prefix[0] & 255)));
        }
        int length = Http2Frames.getInt(prefix, 1);
        if (length < 0 || length > maxMessageBytes) {
            byte[] head =
                    Arrays.copyOfRange(
                            bytes, offset, offset + Math.min(availableBytes, MAX_HEAD_BYTES));
            // The message of grpc-go, which etcd's clients expect.
            return Optional.of(
                    Status.RESOURCE_EXHAUSTED
                            .withDescription(
                                    "grpc: received message larger than max ("
                                            + Integer.toUnsignedString(length)
                                            + " vs. "
                                            + maxMessageBytes
                                            + ")")
                            .withCause(new MessageTooLargeException(head)));
        }
        bodyLength = length;
        bodyBytesReceived = 0;
        // The declared length is untrusted, so the buffer grows only with the bytes actually
        // received.
        body = new byte[Math.min(length, 2 * availableBytes)];
        return Optional.empty();
    }

    private void growBody(int requiredBytes) {
        byte[] current = Objects.requireNonNull(body);
        if (requiredBytes > current.length) {
            // Without early credit, no more than one window can arrive.
            int capacity =
                    earlyCreditBytes > 0
                            ? Math.max(earlyCreditBytes, current.length * 2)
                            : Math.min(windowBytes, current.length * 2);
            if (earlyCreditBytes > 0 && budget.preallocates()) capacity = bodyLength;
            body = Arrays.copyOf(current, Math.clamp(capacity, requiredBytes, bodyLength));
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
     * Returns flow-control credit for a large message, if it has been requested, is the next to be
     * delivered and has a reservation.
     */
    private void returnEarlyCredit() {
        if (body == null || bodyLength <= windowBytes / 2 - PREFIX_BYTES) return;
        int creditBytes =
                Math.clamp(
                        (long) PREFIX_BYTES + bodyBytesReceived + MAX_ADVANCE_CREDIT_BYTES,
                        0,
                        (int) Math.min(Integer.MAX_VALUE, (long) PREFIX_BYTES + bodyLength));
        if (creditBytes > earlyCreditBytes
                && demand > 0
                && completeMessages.isEmpty()
                && budget.tryReserve(bodyLength)) {
            pendingCredit += creditBytes - earlyCreditBytes;
            earlyCreditBytes = creditBytes;
        }
    }

    /** Asks the budget again for the reservation of the message that is being reassembled. */
    public void resume() {
        request(0);
    }

    /** Returns the heap that the complete and incomplete messages occupy. */
    public synchronized long retainedBytes() {
        long unusedBytes = body == null ? 0 : body.length - bodyBytesReceived;
        return bufferedBytes
                + unusedBytes
                + (long) completeMessages.size() * MESSAGE_OVERHEAD_BYTES;
    }

    /** Returns whether a message is incomplete. */
    public synchronized boolean hasPartialMessage() {
        return !discarded && (body != null || prefixBytesReceived > 0);
    }

    /** Returns whether flow control permits the peer to send. */
    public synchronized boolean isWindowOpen() {
        return receiveWindow > 0;
    }

    /** Records that the peer has sent END_STREAM. */
    public synchronized void onEndStream() {
        endStreamReceived = true;
    }

    /** Adds demand for the given number of messages. {@link Integer#MAX_VALUE} is unlimited. */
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
            if (demand != Integer.MAX_VALUE) demand--;
            message = completeMessages.poll();
            // A deque never shrinks, and a burst of tiny messages would leave it large.
            if (completeMessages.isEmpty()) completeMessages = new ArrayDeque<>(2);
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

    /** Returns whether more messages are queued than have been requested. */
    public synchronized boolean hasUnrequestedMessage() {
        return completeMessages.size() > demand;
    }

    /** Releases all buffered data and drops any that arrives later. */
    public synchronized void discard() {
        discarded = true;
        completeMessages.clear();
        body = null;
        addBufferedBytes(-bufferedBytes);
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
