package io.quorate.proxy;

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
final class WatchEvents {
    static final WatchEvents NONE = new WatchEvents(new byte[0], 0, 0);

    /** Field 11 of {@code WatchResponse}. */
    static final int TAG = 11 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private static final int EVENT_KV = 2 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int KV_MOD_REVISION = 3 << 3 | WireFormat.WIRETYPE_VARINT;

    private final byte[] fields;
    private final long first;
    private final long last;

    private WatchEvents(byte[] fields, long first, long last) {
        this.fields = fields;
        this.first = first;
        this.last = last;
    }

    /**
     * @param fields one event after the other, at least one
     * @throws IOException if any event has no readable revision
     */
    static WatchEvents of(byte[] fields) throws IOException {
        long first = revisionAt(fields, 0);
        long last = first;
        for (int at = fieldSize(fields, 0); at < fields.length; at += fieldSize(fields, at)) {
            last = revisionAt(fields, at);
        }
        return new WatchEvents(fields, first, last);
    }

    boolean isEmpty() {
        return fields.length == 0;
    }

    /** The revision of the first event. */
    long first() {
        return first;
    }

    /** The revision of the last event. */
    long last() {
        return last;
    }

    /** The bytes; not to be changed. */
    byte[] fields() {
        return fields;
    }

    /** Those events whose revision is not before this one; mostly all, and then no copy. */
    WatchEvents from(long revision) {
        if (first >= revision) {
            return this;
        }
        if (last < revision) {
            return NONE;
        }
        try {
            int at = 0;
            long found = first;
            while (found < revision) {
                at += fieldSize(fields, at);
                found = revisionAt(fields, at);
            }
            return new WatchEvents(Arrays.copyOfRange(fields, at, fields.length), found, last);
        } catch (IOException e) {
            throw new AssertionError("all events were read before", e);
        }
    }

    private static int fieldSize(byte[] fields, int at) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(fields, at, fields.length - at);
        in.readTag();
        int length = in.readRawVarint32();
        return in.getTotalBytesRead() + length;
    }

    private static long revisionAt(byte[] fields, int at) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(fields, at, fields.length - at);
        in.readTag();
        enter(in);
        seek(in, EVENT_KV);
        enter(in);
        seek(in, KV_MOD_REVISION);
        return in.readInt64();
    }

    private static void enter(CodedInputStream in) throws IOException {
        in.pushLimit(in.readRawVarint32());
    }

    private static void seek(CodedInputStream in, int wanted) throws IOException {
        for (int tag = in.readTag(); tag != wanted; tag = in.readTag()) {
            if (tag == 0) {
                throw new InvalidProtocolBufferException("an event without a revision");
            }
            in.skipField(tag);
        }
    }
}
