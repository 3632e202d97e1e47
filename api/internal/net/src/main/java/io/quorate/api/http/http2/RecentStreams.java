package io.quorate.api.http.http2;

import java.util.Arrays;

/**
 * Records, for the 256 highest stream identifiers of a connection, whether the client may still
 * send. A frame that was in flight when the server closed a stream must be ignored, while a frame
 * that follows the client's own END_STREAM or RST_STREAM is an error (RFC 9113 §5.1).
 *
 * <p>Not thread-safe: used by the reader thread only.
 */
public final class RecentStreams {
    private static final int SLOTS = 256;

    /** The state of the client's half of a stream. */
    public enum State {
        /** The client may still send, or the stream is too old or too new to tell. */
        MAY_SEND,
        /** The client has sent END_STREAM or RST_STREAM. */
        ENDED,
        /** The client skipped the identifier, which closed it implicitly (RFC 9113 §5.1.1). */
        SKIPPED
    }

    /**
     * Each slot holds a stream ID, negated once the client has ended that stream. Grown on demand.
     */
    private int[] slots = new int[4];

    private int highestStreamId;

    /** Records a new stream; identifiers are odd and increasing. */
    public void recordOpened(int streamId) {
        highestStreamId = streamId;
        if (slotIndex(streamId) >= slots.length) slots = Arrays.copyOf(slots, SLOTS);
        slots[slotIndex(streamId)] = streamId;
    }

    /** Records the client's END_STREAM or RST_STREAM. */
    public void recordEnded(int streamId) {
        if (slot(streamId) == streamId) slots[slotIndex(streamId)] = -streamId;
    }

    public State state(int streamId) {
        int slotValue = slot(streamId);
        if (slotValue == streamId
                || streamId > highestStreamId
                || highestStreamId - streamId >= 2 * SLOTS) {
            return State.MAY_SEND;
        }
        return slotValue == -streamId ? State.ENDED : State.SKIPPED;
    }

    private int slot(int streamId) {
        return slotIndex(streamId) < slots.length ? slots[slotIndex(streamId)] : 0;
    }

    private static int slotIndex(int streamId) {
        return streamId / 2 % SLOTS;
    }
}
