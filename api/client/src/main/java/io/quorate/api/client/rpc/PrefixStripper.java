package io.quorate.api.client.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;

import io.grpc.Status;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.election.LeaderKey;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * Strips a prefix from the keys of a serialized response. Parsing a list of small keys would take
 * ten times its size, so the fields are rewritten in place. They only shrink, so the output never
 * overtakes the input.
 */
final class PrefixStripper {
    private static final FieldDescriptor LEASE_KEYS =
            LeaseTimeToLiveResponse.getDescriptor().findFieldByName("keys");

    /** Not a set, whose elements Jazzer would compare, which descriptors do not allow. */
    private static final List<FieldDescriptor> KEY_FIELDS =
            List.of(
                    KeyValue.getDescriptor().findFieldByName("key"),
                    LockResponse.getDescriptor().findFieldByName("key"),
                    LeaderKey.getDescriptor().findFieldByName("name"),
                    LeaderKey.getDescriptor().findFieldByName("key"),
                    LEASE_KEYS);

    /** Above the depth of the response to any request that a member accepts. */
    private static final int MAX_DEPTH = 128;

    private final byte[] prefix;
    private final byte[] bytes;
    private final CodedInputStream in;
    private int outputEnd;

    private PrefixStripper(byte[] prefix, byte[] bytes) {
        this.prefix = prefix;
        this.bytes = bytes;
        this.in = CodedInputStream.newInstance(bytes);
    }

    /**
     * Returns the response without the prefix, and without the keys of a lease that lack it.
     *
     * @param response is overwritten
     * @throws io.grpc.StatusRuntimeException with {@code INTERNAL} if it is malformed
     */
    static byte[] strip(ByteString prefix, Descriptor type, byte[] response) {
        var stripper = new PrefixStripper(prefix.toByteArray(), response);
        try {
            stripper.rewriteFields(type, 0);
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("cannot parse message: " + e.getMessage())
                    .withCause(e)
                    .asRuntimeException();
        }
        return Arrays.copyOf(response, stripper.outputEnd);
    }

    private void rewriteFields(Descriptor type, int depth) throws IOException {
        if (depth > MAX_DEPTH) throw new IOException("the message is nested too deeply");
        while (!in.isAtEnd()) {
            int start = in.getTotalBytesRead();
            int tag = in.readTag();
            FieldDescriptor field =
                    WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED
                            ? type.findFieldByNumber(WireFormat.getTagFieldNumber(tag))
                            : null;
            if (field != null && field.getType() == FieldDescriptor.Type.MESSAGE) {
                writeVarint(tag);
                rewriteMessage(field.getMessageType(), depth + 1);
            } else if (field != null && KEY_FIELDS.contains(field)) {
                rewriteKey(tag, field.equals(LEASE_KEYS));
            } else {
                in.skipField(tag);
                copy(start, in.getTotalBytesRead() - start);
            }
        }
    }

    private void rewriteMessage(Descriptor type, int depth) throws IOException {
        int oldLength = in.readRawVarint32();
        int outerLimit = in.pushLimit(oldLength);
        int lengthStart = outputEnd;
        outputEnd += CodedOutputStream.computeUInt32SizeNoTag(oldLength);
        int bodyStart = outputEnd;
        rewriteFields(type, depth);
        in.popLimit(outerLimit);
        int length = outputEnd - bodyStart;
        outputEnd = lengthStart;
        writeVarint(length);
        copy(bodyStart, length);
    }

    private void rewriteKey(int tag, boolean omitIfOutside) throws IOException {
        int length = in.readRawVarint32();
        int start = in.getTotalBytesRead();
        in.skipRawBytes(length);
        boolean inside =
                length >= prefix.length
                        && Arrays.equals(
                                bytes, start, start + prefix.length, prefix, 0, prefix.length);
        if (!inside && omitIfOutside) return;
        int strippedBytes = inside ? prefix.length : 0;
        writeVarint(tag);
        writeVarint(length - strippedBytes);
        copy(start + strippedBytes, length - strippedBytes);
    }

    private void writeVarint(int value) {
        int rest = value;
        for (; rest >= 0x80; rest >>>= 7) bytes[outputEnd++] = (byte) (rest | 0x80);
        bytes[outputEnd++] = (byte) rest;
    }

    private void copy(int start, int length) {
        if (start != outputEnd) System.arraycopy(bytes, start, bytes, outputEnd, length);
        outputEnd += length;
    }
}
