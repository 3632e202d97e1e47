package io.quorate.engine.raft.confchange;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Encodes configuration changes as the protobuf messages {@code raftpb.ConfChange} (entry type
 * CONF_CHANGE) and {@code raftpb.ConfChangeV2} (entry type CONF_CHANGE_V2), so that etcd's tools
 * can read the log. Fields with default values are omitted, and unknown fields are skipped.
 *
 * <pre>
 * ConfChange        1 id varint   2 kind varint   3 member varint   4 context bytes
 * ConfChangeV2      1 transition varint   2 step message, repeated   3 context bytes
 * ConfChangeSingle  1 kind varint   2 member varint
 * </pre>
 */
public final class ConfChangeCodec {
    private static final int VARINT = 0;
    private static final int FIXED64 = 1;
    private static final int BYTES = 2;
    private static final int FIXED32 = 5;

    private ConfChangeCodec() {}

    /**
     * Returns the data for an entry of type {@code change.encoding()}. It is empty for a plain
     * leave-joint change.
     */
    public static byte[] encode(ConfChange change) {
        var out = new Writer();
        if (change.encoding() == EntryType.CONF_CHANGE) {
            var step = change.steps().getFirst();
            out.varint(1, change.id());
            out.varint(2, step.kind().ordinal());
            out.varint(3, step.id());
            out.bytes(4, change.context());
        } else {
            out.varint(1, change.transition().ordinal());
            for (var step : change.steps()) out.message(2, encode(step));
            out.bytes(3, change.context());
        }
        return out.toByteArray();
    }

    private static byte[] encode(ConfChange.Step step) {
        var out = new Writer();
        out.varint(1, step.kind().ordinal());
        out.varint(2, step.id());
        return out.toByteArray();
    }

    /**
     * Decodes an entry of type CONF_CHANGE or CONF_CHANGE_V2.
     *
     * @throws IllegalArgumentException if the entry has another type or is malformed
     */
    public static ConfChange decode(Entry entry) {
        return decode(entry.type(), entry.data());
    }

    /**
     * Decodes the data of an entry of the given type.
     *
     * @throws IllegalArgumentException if the type is NORMAL or the data is malformed
     */
    public static ConfChange decode(EntryType type, byte[] data) {
        return switch (type) {
            case CONF_CHANGE -> decodeV1(new Reader(data));
            case CONF_CHANGE_V2 -> decodeV2(new Reader(data));
            case NORMAL ->
                    throw new IllegalArgumentException(
                            "a normal entry is not a configuration change");
        };
    }

    private static ConfChange decodeV1(Reader in) {
        long id = 0;
        long kind = 0;
        long member = 0;
        var context = new byte[0];
        while (in.nextField()) {
            switch (in.field) {
                case 1 -> id = in.varint();
                case 2 -> kind = in.varint();
                case 3 -> member = in.varint();
                case 4 -> context = in.bytes();
                default -> in.skip();
            }
        }
        return ConfChange.single(id, byOrdinal(ConfChange.Kind.values(), kind), member, context);
    }

    private static ConfChange decodeV2(Reader in) {
        long transition = 0;
        List<ConfChange.Step> steps = new ArrayList<>();
        var context = new byte[0];
        while (in.nextField()) {
            switch (in.field) {
                case 1 -> transition = in.varint();
                case 2 -> steps.add(decodeStep(new Reader(in.bytes())));
                case 3 -> context = in.bytes();
                default -> in.skip();
            }
        }
        return new ConfChange(
                byOrdinal(ConfChange.Transition.values(), transition), steps, context);
    }

    private static ConfChange.Step decodeStep(Reader in) {
        long kind = 0;
        long member = 0;
        while (in.nextField()) {
            switch (in.field) {
                case 1 -> kind = in.varint();
                case 2 -> member = in.varint();
                default -> in.skip();
            }
        }
        return new ConfChange.Step(byOrdinal(ConfChange.Kind.values(), kind), member);
    }

    private static <T> T byOrdinal(T[] constants, long number) {
        if (number < 0 || number >= constants.length) {
            throw malformed("unknown enum value " + number);
        }
        return constants[(int) number];
    }

    private static IllegalArgumentException malformed(String detail) {
        return new IllegalArgumentException("malformed configuration change: " + detail);
    }

    /** Writes protobuf fields, omitting default values. */
    private static final class Writer {
        private final ByteArrayOutputStream out = new ByteArrayOutputStream();

        void varint(int field, long value) {
            if (value == 0) return;
            rawVarint(field << 3 | VARINT);
            rawVarint(value);
        }

        void bytes(int field, byte[] value) {
            if (value.length > 0) message(field, value);
        }

        /** Writes an embedded message, even if it is empty. */
        void message(int field, byte[] value) {
            rawVarint(field << 3 | BYTES);
            rawVarint(value.length);
            out.writeBytes(value);
        }

        private void rawVarint(long value) {
            long remaining = value;
            while ((remaining & ~0x7FL) != 0) {
                out.write((int) (remaining & 0x7F | 0x80));
                remaining >>>= 7;
            }
            out.write((int) remaining);
        }

        byte[] toByteArray() {
            return out.toByteArray();
        }
    }

    /** Iterates over the fields of one protobuf message. */
    private static final class Reader {
        private final byte[] data;
        private int position;
        private int field;
        private int wireType;

        Reader(byte[] data) {
            this.data = data;
        }

        boolean nextField() {
            if (position == data.length) return false;
            long key = rawVarint();
            if (key >>> 3 == 0 || key >>> 32 != 0) throw malformed("invalid field number");
            field = (int) (key >>> 3);
            wireType = (int) (key & 7);
            return true;
        }

        long varint() {
            if (wireType != VARINT) throw malformed("field " + field + " is not a varint");
            return rawVarint();
        }

        byte[] bytes() {
            if (wireType != BYTES) throw malformed("field " + field + " is not length-delimited");
            int start = advance(rawVarint());
            return Arrays.copyOfRange(data, start, position);
        }

        void skip() {
            switch (wireType) {
                case VARINT -> rawVarint();
                case FIXED64 -> advance(8);
                case BYTES -> advance(rawVarint());
                case FIXED32 -> advance(4);
                default -> throw malformed("unsupported wire type " + wireType);
            }
        }

        private int advance(long length) {
            if (length < 0 || length > data.length - position) throw malformed("truncated");
            int start = position;
            position += (int) length;
            return start;
        }

        private long rawVarint() {
            long value = 0;
            for (int shift = 0; shift < Long.SIZE; shift += 7) {
                if (position == data.length) throw malformed("truncated");
                byte b = data[position++];
                value |= (b & 0x7FL) << shift;
                if (b >= 0) return value;
            }
            throw malformed("varint too long");
        }
    }
}
