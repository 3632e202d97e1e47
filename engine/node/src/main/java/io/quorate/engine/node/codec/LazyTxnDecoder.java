package io.quorate.engine.node.codec;

import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.state.command.Command;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.AbstractList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Decodes a {@code TxnRequest} into a transaction whose compares and operations are decoded each
 * time they are accessed. etcd accepts hundreds of thousands of them in one request, and they would
 * occupy up to 50 times their encoded size. The result equals that of the generated parser. The
 * decoder is not thread-safe; the transaction is.
 */
final class LazyTxnDecoder {
    private static final int COMPARE = tag(TxnRequest.COMPARE_FIELD_NUMBER);
    private static final int SUCCESS = tag(TxnRequest.SUCCESS_FIELD_NUMBER);
    private static final int FAILURE = tag(TxnRequest.FAILURE_FIELD_NUMBER);
    private static final int NESTED_TXN = tag(RequestOp.REQUEST_TXN_FIELD_NUMBER);

    private static final Parser<Compare> COMPARE_PARSER =
            DiscardUnknownFieldsParser.wrap(Compare.parser());
    private static final Parser<RequestOp> OP_PARSER =
            DiscardUnknownFieldsParser.wrap(RequestOp.parser());

    private final byte[] data;

    // The offsets of the length-prefixed elements in the data.
    private final IntStream.Builder compares = IntStream.builder();
    private final IntStream.Builder success = IntStream.builder();
    private final IntStream.Builder failure = IntStream.builder();

    LazyTxnDecoder(byte[] data) {
        this.data = data;
    }

    /** Returns the tag of a length-delimited field. */
    static int tag(int fieldNumber) {
        return fieldNumber << 3 | WIRETYPE_LENGTH_DELIMITED;
    }

    /**
     * Validates the length-prefixed transaction at an offset and adds its elements. Protobuf merges
     * the occurrences of a message field in the same way.
     */
    void add(int offset) throws IOException {
        validate(
                open(data, offset), TxnRequest.getDescriptor(), CommandCodec.MAX_MESSAGE_DEPTH - 1);
        addValidated(offset);
    }

    /** Returns the transaction. May be called only once. */
    Command.Txn build() {
        return new Command.Txn(
                lazyList(data, compares, LazyTxnDecoder::decodeCompare),
                lazyList(data, success, LazyTxnDecoder::decodeOp),
                lazyList(data, failure, LazyTxnDecoder::decodeOp));
    }

    /** Returns whether the messages in a message are nested more deeply than a limit. */
    static boolean exceedsDepth(Descriptor type, byte[] message, int maxDepth) {
        try {
            validate(CodedInputStream.newInstance(message), type, maxDepth);
            return false;
        } catch (IOException e) {
            return e instanceof TooDeepException;
        }
    }

    /**
     * Checks the structure, which suffices because a transaction has no strings or packed fields.
     */
    private static void validate(CodedInputStream in, Descriptor type, int remainingDepth)
            throws IOException {
        if (remainingDepth < 0) throw new TooDeepException();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (field != null
                    && field.getType() == FieldDescriptor.Type.MESSAGE
                    && tag == tag(field.getNumber())) {
                int outerLimit = in.pushLimit(in.readRawVarint32());
                validate(in, field.getMessageType(), remainingDepth - 1);
                in.popLimit(outerLimit);
            } else {
                skipField(in, tag);
            }
        }
    }

    /** Skips a field, and rejects the end of a group that has not started. */
    static void skipField(CodedInputStream in, int tag) throws IOException {
        if (!in.skipField(tag)) throw new InvalidProtocolBufferException("unexpected end of group");
    }

    private void addValidated(int offset) throws IOException {
        CodedInputStream in = open(data, offset);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == COMPARE) compares.add(in.getTotalBytesRead());
            if (tag == SUCCESS) success.add(in.getTotalBytesRead());
            if (tag == FAILURE) failure.add(in.getTotalBytesRead());
            in.skipField(tag);
        }
    }

    /**
     * Returns a stream over the length-prefixed message at an offset. Its positions are absolute.
     */
    private static CodedInputStream open(byte[] data, int offset) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(data);

        in.skipRawBytes(offset);
        in.pushLimit(in.readRawVarint32());
        return in;
    }

    private static Compare decodeCompare(byte[] data, int offset) throws IOException {
        return COMPARE_PARSER.parseFrom(open(data, offset));
    }

    /**
     * Decodes an operation. As in the generated parser, the last field of the oneof selects the
     * kind, and all fields of that kind are merged.
     */
    private static Command.Op decodeOp(byte[] data, int offset) throws IOException {
        CodedInputStream in = open(data, offset);
        LazyTxnDecoder nested = null;
        boolean isTxn = false;
        var otherFields = new ByteArrayOutputStream();
        while (!in.isAtEnd()) {
            int start = in.getTotalBytesRead();
            int tag = in.readTag();
            int valueOffset = in.getTotalBytesRead();
            in.skipField(tag);
            int number = WireFormat.getTagFieldNumber(tag);
            if (tag == NESTED_TXN) {
                if (nested == null) nested = new LazyTxnDecoder(data);
                nested.addValidated(valueOffset);
                isTxn = true;
            } else if (tag == tag(number) && RequestOp.RequestCase.forNumber(number) != null) {
                otherFields.write(data, start, in.getTotalBytesRead() - start);
                isTxn = false;
            }
        }
        if (isTxn) return requireNonNull(nested).build();
        CodedInputStream rest = CodedInputStream.newInstance(otherFields.toByteArray());
        rest.setRecursionLimit(CommandCodec.MAX_MESSAGE_DEPTH);
        return Command.Op.of(OP_PARSER.parseFrom(rest));
    }

    private static <T> List<T> lazyList(
            byte[] data, IntStream.Builder offsetsBuilder, ElementDecoder<T> decoder) {
        int[] offsets = offsetsBuilder.build().toArray();
        if (offsets.length == 0) return List.of();
        return new AbstractList<>() {
            @Override
            public T get(int index) {
                try {
                    return decoder.decode(data, offsets[index]);
                } catch (IOException e) {
                    throw new AssertionError("the transaction has been validated", e);
                }
            }

            @Override
            public int size() {
                return offsets.length;
            }
        };
    }

    private static final class TooDeepException extends InvalidProtocolBufferException {
        private static final long serialVersionUID = 1;

        TooDeepException() {
            super("the transaction is nested too deeply");
        }
    }

    private interface ElementDecoder<T> {
        T decode(byte[] data, int offset) throws IOException;
    }
}
