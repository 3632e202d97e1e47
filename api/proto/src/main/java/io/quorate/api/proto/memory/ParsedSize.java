package io.quorate.api.proto.memory;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;

import io.grpc.Status;
import io.quorate.api.proto.RequestOp;

import java.io.IOException;

/**
 * Estimates the heap that a message occupies once it is parsed, without parsing it. The serialized
 * size alone is no guide: a field of two bytes can become an object of a hundred.
 */
public final class ParsedSize {
    private static final int FIELD_BYTES = 96;

    /** {@link #FIELD_BYTES} covers a message with this many fields. */
    private static final int COVERED_FIELDS = 16;

    /** An operation of a transaction also becomes a command, a result and part of the response. */
    private static final int OPERATION_BYTES = 512;

    /** An unknown field is kept in a tree, with a list for each wire type. */
    private static final int UNKNOWN_FIELD_BYTES = 384;

    /** A byte of a packed field can become an element of a list that has room to grow. */
    private static final int PACKED_BYTE_BYTES = 12;

    /** The parser rejects a message that is nested more deeply. The outermost has depth 0. */
    public static final int MAX_DEPTH = 100;

    /** Only transactions can nest without bound. Each of their levels consists of two messages. */
    public static final String TOO_DEEP =
            "etcdserver: txn request is nested too deeply; the limit is "
                    + MAX_DEPTH / 2
                    + " levels, so split the transaction";

    private final CodedInputStream in;
    private final int length;
    private long bytes;
    private boolean isTooDeep;

    private ParsedSize(byte[] message) {
        this.in = CodedInputStream.newInstance(message);
        this.length = message.length;
        this.bytes = message.length;
    }

    /**
     * Returns the estimate in bytes, which is at least the serialized size. For a malformed message
     * it covers what the parser builds before it fails.
     */
    public static long estimate(Descriptor type, byte[] message) {
        return measure(type, message).bytes;
    }

    /**
     * Like {@link #estimate}, for a client's request.
     *
     * @throws io.grpc.StatusRuntimeException INVALID_ARGUMENT if it exceeds {@link #MAX_DEPTH},
     *     which the parser would report as a malformed message
     */
    public static long estimateRequest(Descriptor type, byte[] message) {
        ParsedSize size = measure(type, message);
        if (size.isTooDeep) {
            throw Status.INVALID_ARGUMENT.withDescription(TOO_DEEP).asRuntimeException();
        }
        return size.bytes;
    }

    private static ParsedSize measure(Descriptor type, byte[] message) {
        ParsedSize size = new ParsedSize(message);
        try {
            size.addFields(type, 0);
        } catch (IOException e) {
            // The parser reports the error.
        }
        return size;
    }

    /** A parser that reads from a stream notices a truncated field only at its end. */
    private int readLength() throws IOException {
        int declared = in.readRawVarint32();
        int untilLimit = in.getBytesUntilLimit();
        return Math.min(declared, untilLimit < 0 ? length - in.getTotalBytesRead() : untilLimit);
    }

    private void addFields(Descriptor type, int depth) throws IOException {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            int wireType = WireFormat.getTagWireType(tag);
            boolean delimited = wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            int start = in.getTotalBytesRead();
            if (wireType == WireFormat.WIRETYPE_START_GROUP) {
                // The API has no groups, so each field in this one is unknown and has two bytes.
                try {
                    in.skipField(tag);
                } finally {
                    bytes += (1L + (in.getTotalBytesRead() - start) / 2) * UNKNOWN_FIELD_BYTES;
                }
            } else if (field != null && delimited && field.isPackable()) {
                in.skipRawBytes(readLength());
                bytes += (long) (in.getTotalBytesRead() - start) * PACKED_BYTE_BYTES;
            } else if (field == null || field.getLiteType().getWireType() != wireType) {
                bytes += UNKNOWN_FIELD_BYTES;
                in.skipField(tag);
            } else if (field.getType() == FieldDescriptor.Type.MESSAGE && depth < MAX_DEPTH) {
                // A message has a slot for each field of its type, even if it is empty.
                int slots = field.getMessageType().toProto().getFieldCount();
                bytes += FIELD_BYTES + (long) Long.BYTES * Math.max(0, slots - COVERED_FIELDS);
                if (field.getMessageType().equals(RequestOp.getDescriptor())) {
                    bytes += OPERATION_BYTES;
                }
                int outerLimit = in.pushLimit(readLength());
                addFields(field.getMessageType(), depth + 1);
                in.popLimit(outerLimit);
            } else {
                isTooDeep |= field.getType() == FieldDescriptor.Type.MESSAGE;
                if (delimited || field.isRepeated()) bytes += FIELD_BYTES;
                in.skipField(tag);
            }
        }
    }
}
