package io.quorate.proxy.watch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The serialized events of a watch response in revision order, each with its tag and length. They
 * are scanned once for their revisions, and the same bytes are then sent to every watcher.
 * Immutable, except for the reference count.
 */
public final class EncodedEvents {
    static final EncodedEvents NONE = new EncodedEvents(new byte[0], 0, 0);

    /** Tag of {@code WatchResponse.events}, field 11. */
    static final int EVENTS_TAG = 11 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private static final int EVENT_KV_TAG = 2 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int KV_MOD_REVISION_TAG = 3 << 3 | WireFormat.WIRETYPE_VARINT;

    /** The number of queued responses that hold these events; see {@link WatchMemory}. */
    final AtomicInteger references = new AtomicInteger();

    private final byte[] bytes;
    private final long firstRevision;
    private final long lastRevision;

    private EncodedEvents(byte[] bytes, long firstRevision, long lastRevision) {
        this.bytes = bytes;
        this.firstRevision = firstRevision;
        this.lastRevision = lastRevision;
    }

    /**
     * Wraps serialized events.
     *
     * @param bytes one or more concatenated events
     * @throws IOException if an event has no readable revision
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

    /** Returns the revision of the first event. */
    long firstRevision() {
        return firstRevision;
    }

    /** Returns the revision of the last event. */
    long lastRevision() {
        return lastRevision;
    }

    /** Returns the backing array, which must not be modified. */
    byte[] bytes() {
        return bytes;
    }

    /**
     * Returns the events at or after a revision. Usually that is all of them, and nothing is
     * copied.
     */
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
            throw new AssertionError("the events were validated on construction", e);
        }
    }

    /** Splits the events into parts of at most the given size, which a single event may exceed. */
    List<EncodedEvents> split(int maxBytes) {
        if (bytes.length <= maxBytes) return List.of(this);
        List<EncodedEvents> parts = new ArrayList<>();
        try {
            for (int start = 0; start < bytes.length; ) {
                int end = start + fieldSize(bytes, start);
                while (end < bytes.length && end - start + fieldSize(bytes, end) <= maxBytes) {
                    end += fieldSize(bytes, end);
                }
                parts.add(of(Arrays.copyOfRange(bytes, start, end)));
                start = end;
            }
        } catch (IOException e) {
            throw new AssertionError("the events were validated on construction", e);
        }
        return parts;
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
        skipToTag(in, EVENT_KV_TAG);
        enterMessage(in);
        skipToTag(in, KV_MOD_REVISION_TAG);
        return in.readInt64();
    }

    private static void enterMessage(CodedInputStream in) throws IOException {
        in.pushLimit(in.readRawVarint32());
    }

    private static void skipToTag(CodedInputStream in, int targetTag) throws IOException {
        for (int tag = in.readTag(); tag != targetTag; tag = in.readTag()) {
            if (tag == 0) {
                throw new InvalidProtocolBufferException("event has no mod revision");
            }
            in.skipField(tag);
        }
    }
}
