package io.quorate.api.http.grpc;

import io.grpc.Status;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;

/**
 * The receiving half of a call: cuts DATA into messages, keeps those nobody has asked for yet, and
 * gives the client window credit as they are taken.
 *
 * <p>Credit comes back when a message is taken by the call, so a call that does not {@code request}
 * holds at most one window. The exception is a message larger than half the window, which gets
 * credit while it is being put together: if it is the next to be delivered, if it has been asked
 * for, and if the connection's {@link ReassemblyBudget} has granted it.
 *
 * <p>Thread-safe: fed by the reader, emptied by the call's thread. Lock order: this monitor comes
 * last, callbacks are made without it.
 */
public final class MessageDeframer {
    /**
     * A message as received.
     *
     * @param bytes its payload
     * @param compressed whether the payload is encoded as the header grpc-encoding says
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
    private int prefixBytes;
    private byte[] body;
    private int bodyBytes;
    private int bodyLength;

    private long receiveWindow;
    private int pendingCredit;
    private int bufferedBytes;
    private int requested;

    /** Bytes of the unfinished message that were credited already. */
    private int creditedEarly;

    /** The same for complete messages not yet taken: only the first of them can have had any. */
    private int completeCreditedEarly;

    private boolean large;
    private boolean granted;
    private int reservation;
    private boolean ended;
    private boolean discarded;

    /**
     * @param requested messages wanted from the start: 1 for a method whose client sends one,
     *     because its handler is started only when that has come
     */
    public MessageDeframer(
            int windowBytes,
            int maxMessageBytes,
            int requested,
            AtomicLong connectionBufferedBytes,
            ReassemblyBudget budget,
            IntConsumer windowUpdateSender) {
        this.windowBytes = windowBytes;
        this.receiveWindow = windowBytes;
        this.maxMessageBytes = maxMessageBytes;
        this.requested = requested;
        this.connectionBufferedBytes = connectionBufferedBytes;
        this.budget = budget;
        this.windowUpdateSender = windowUpdateSender;
    }

    /**
     * Takes the payload of a DATA frame.
     *
     * @param flowControlledBytes what the frame counts for flow control: payload and padding
     * @return the status the call must end with, if it must
     * @throws Http2ConnectionException FLOW_CONTROL_ERROR when the client ignores the window
     */
    public Optional<Status> onData(byte[] bytes, int offset, int length, int flowControlledBytes)
            throws Http2ConnectionException {
        // A large message must return its reservation before the next message begins.
        int remaining = remainingLargeMessageBytes();
        if (remaining == 0 || remaining >= length) {
            return accept(bytes, offset, length, flowControlledBytes);
        }
        accept(bytes, offset, remaining, remaining);
        return accept(
                bytes, offset + remaining, length - remaining, flowControlledBytes - remaining);
    }

    private synchronized int remainingLargeMessageBytes() {
        return large ? bodyLength - bodyBytes : 0;
    }

    private Optional<Status> accept(byte[] bytes, int offset, int length, int flowControlledBytes)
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
                        Http2ErrorCode.FLOW_CONTROL_ERROR, "DATA over the stream's window");
            }
            addBufferedBytes(length);
            failure = deframe(bytes, offset, offset + length);
            budgetAction = endReservation();
            creditEarly();
            increment = takeCredit(flowControlledBytes - length);
        }
        budgetAction.run();
        sendWindowUpdate(increment);
        return failure;
    }

    private Optional<Status> deframe(byte[] bytes, int start, int end) {
        int position = start;
        while (position < end) {
            if (body == null) {
                int count = Math.min(PREFIX_BYTES - prefixBytes, end - position);
                System.arraycopy(bytes, position, prefix, prefixBytes, count);
                prefixBytes += count;
                position += count;
                if (prefixBytes < PREFIX_BYTES) {
                    break;
                }
                Optional<Status> failure = startBody(end - position);
                if (failure.isPresent()) {
                    return failure;
                }
            }
            int count = Math.min(bodyLength - bodyBytes, end - position);
            growBody(bodyBytes + count);
            System.arraycopy(bytes, position, body, bodyBytes, count);
            bodyBytes += count;
            position += count;
            if (bodyBytes == bodyLength) {
                completeMessage();
            }
        }
        return Optional.empty();
    }

    private Optional<Status> startBody(int available) {
        if (prefix[0] != 0 && prefix[0] != 1) {
            return Optional.of(
                    Status.INTERNAL.withDescription(
                            "grpc: received unexpected payload format " + (prefix[0] & 255)));
        }
        int length = Http2Frames.getInt(prefix, 1);
        if (length < 0 || length > maxMessageBytes) {
            // grpc-go's words: what etcd's clients have always seen (GS-04).
            return Optional.of(
                    Status.RESOURCE_EXHAUSTED.withDescription(
                            "grpc: received message larger than max ("
                                    + Integer.toUnsignedString(length)
                                    + " vs. "
                                    + maxMessageBytes
                                    + ")"));
        }
        bodyLength = length;
        bodyBytes = 0;
        // The announced length is not trusted: memory follows the bytes that really come.
        body = new byte[Math.min(length, 2 * available)];
        large = length > windowBytes / 2 - PREFIX_BYTES;
        if (large) {
            reservation = length;
            granted = budget.reserve(this, length);
        }
        return Optional.empty();
    }

    private void growBody(int needed) {
        if (needed > body.length) {
            body = Arrays.copyOf(body, Math.min(bodyLength, Math.max(needed, body.length * 2)));
        }
    }

    private void completeMessage() {
        completeMessages.add(new Message(body, prefix[0] == 1));
        if (creditedEarly > 0) {
            completeCreditedEarly = creditedEarly;
            creditedEarly = 0;
        }
        body = null;
        prefixBytes = 0;
    }

    /**
     * A complete message waits under the connection's byte limit, no longer under the budget.
     *
     * @return what to tell the budget once the monitor is free: it may grant to another call at
     *     once
     */
    private Runnable endReservation() {
        if (!large || body != null && !discarded) {
            return NO_OP;
        }
        large = false;
        if (!granted) {
            return () -> budget.cancel(this);
        }
        granted = false;
        int bytes = reservation;
        return () -> budget.release(bytes);
    }

    private void creditEarly() {
        if (large && granted && requested > 0 && completeMessages.isEmpty()) {
            int received = PREFIX_BYTES + bodyBytes;
            pendingCredit += received - creditedEarly;
            creditedEarly = received;
        }
    }

    /** The budget has room for the message being put together. */
    void onReservationGranted(int bytes) {
        int increment;
        boolean stale;
        synchronized (this) {
            stale = discarded || !large || granted || bytes != reservation;
            if (!stale) {
                granted = true;
                creditEarly();
            }
            increment = takeCredit(0);
        }
        if (stale) {
            budget.release(bytes);
        }
        sendWindowUpdate(increment);
    }

    /** The client has sent END_STREAM. */
    public synchronized void onEndStream() {
        ended = true;
    }

    /** Wants {@code count} more messages. */
    public void request(int count) {
        int increment;
        synchronized (this) {
            requested = (int) Math.min(Integer.MAX_VALUE, (long) requested + count);
            creditEarly();
            increment = takeCredit(0);
        }
        sendWindowUpdate(increment);
    }

    /** Forgets the demand a call was born with: from now on it is what the handler asks for. */
    public synchronized void resetDemand() {
        requested = 0;
    }

    /** Takes the next message if there is one and it was asked for, and gives its credit back. */
    public Optional<Message> poll() {
        Message message;
        int increment;
        synchronized (this) {
            if (requested == 0 || completeMessages.isEmpty()) {
                return Optional.empty();
            }
            requested--;
            message = completeMessages.poll();
            int bytes = PREFIX_BYTES + message.bytes().length;
            addBufferedBytes(-bytes);
            pendingCredit += bytes - completeCreditedEarly;
            completeCreditedEarly = 0;
            creditEarly();
            increment = takeCredit(0);
        }
        sendWindowUpdate(increment);
        return Optional.of(message);
    }

    /** True when the client has finished and every message has been taken. */
    public synchronized boolean isExhausted() {
        return ended && completeMessages.isEmpty();
    }

    /** True when the client finished in the middle of a message. */
    public synchronized boolean isTruncated() {
        return ended && (body != null || prefixBytes > 0);
    }

    public synchronized boolean hasMessage() {
        return requested > 0 && !completeMessages.isEmpty();
    }

    /** Frees everything; later data is dropped. */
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

    /** What to announce now: nothing until a quarter of the window has gathered. */
    private int takeCredit(int extraCredit) {
        pendingCredit += extraCredit;
        if (ended || pendingCredit < windowBytes / 4) {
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
