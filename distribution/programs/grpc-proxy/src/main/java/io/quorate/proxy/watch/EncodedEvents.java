package io.quorate.proxy.watch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;

import java.io.IOException;
import java.util.Arrays;

/**
 * The events of a member's answer as they stand on the wire, each with its tag and length, in order
 * of their revisions. They are read once, for the first and the last revision, and are the same
 * bytes for every watch that sees them. Immutable.
 */
public final class EncodedEvents {
    static final EncodedEvents NONE = new EncodedEvents(new byte[0], 0, 0);

    /** Field 11 of {@code WatchResponse}. */
    static final int TAG = 11 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private static final int EVENT_KV = 2 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int KV_MOD_REVISION = 3 << 3 | WireFormat.WIRETYPE_VARINT;

    private final byte[] bytes;
    private final long firstRevision;
    private final long lastRevision;

    private EncodedEvents(byte[] bytes, long firstRevision, long lastRevision) {
        this.bytes = bytes;
        this.firstRevision = firstRevision;
        this.lastRevision = lastRevision;
    }

    /**
     * @param bytes one event after the other, at least one
     * @throws IOException if any event has no readable revision
     */
    static EncodedEvents of(byte[] bytes) throws IOException {
        long firstRevision = revisionAt(bytes, 0);
        long lastRevision = firstRevision;
        for (int offset = fieldSize(bytes, 0);
                offset < bytes.length;
                offset += fieldSize(bytes, offset)) {
            lastRevision = revisionAt(bytes, offset);
        }
        return new EncodedEvents(bytes, firstRevision, lastRevision);
    }

    boolean isEmpty() {
        return bytes.length == 0;
    }

    /** The revision of the first event. */
    long firstRevision() {
        return firstRevision;
    }

    /** The revision of the last event. */
    long lastRevision() {
        return lastRevision;
    }

    /** The bytes; not to be changed. */
    byte[] bytes() {
        return bytes;
    }

    /** Those events whose revision is not before this one; mostly all, and then no copy. */
    EncodedEvents startingAt(long revision) {
        if (firstRevision >= revision) {
            return this;
        }
        if (lastRevision < revision) {
            return NONE;
        }
        try {
            int offset = 0;
            long eventRevision = firstRevision;
            while (eventRevision < revision) {
                offset += fieldSize(bytes, offset);
                eventRevision = revisionAt(bytes, offset);
            }
            return new EncodedEvents(
                    Arrays.copyOfRange(bytes, offset, bytes.length), eventRevision, lastRevision);
        } catch (IOException e) {
            throw new AssertionError("all events were read before", e);
        }
    }

    private static int fieldSize(byte[] bytes, int offset) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(bytes, offset, bytes.length - offset);
        in.readTag();
        int length = in.readRawVarint32();
        return in.getTotalBytesRead() + length;
    }

    private static long revisionAt(byte[] bytes, int offset) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(bytes, offset, bytes.length - offset);
        in.readTag();
        enterMessage(in);
        seek(in, EVENT_KV);
        enterMessage(in);
        seek(in, KV_MOD_REVISION);
        return in.readInt64();
    }

    private static void enterMessage(CodedInputStream in) throws IOException {
        in.pushLimit(in.readRawVarint32());
    }

    private static void seek(CodedInputStream in, int targetTag) throws IOException {
        for (int tag = in.readTag(); tag != targetTag; tag = in.readTag()) {
            if (tag == 0) {
                throw new InvalidProtocolBufferException("an event without a revision");
            }
            in.skipField(tag);
        }
    }
}
