package io.quorate.engine.node.codec;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.api.proto.LeaseCheckpoint;
import io.quorate.api.proto.internal.InternalRaftRequest;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.RangeQuery;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;

final class LazyTxnDecoderTest {
    private static final long HEAP_BYTES = 98 << 20;

    /** The entries repeat singular fields, mix the fields of a oneof, and have unknown fields. */
    @Test
    void lazyAndEagerDecodingAgreeOnValidAndCorruptEntries() throws Exception {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        int validCount = 0;
        for (int i = 0; i < 5000; i++) {
            ByteString entry = ByteString.EMPTY;
            for (int count = 1 + random.nextInt(2); count > 0; count--) {
                int number = random.nextInt(8) == 0 ? 50 : InternalRaftRequest.TXN_FIELD_NUMBER;
                entry = entry.concat(field(number, randomMessage(random, 5)));
            }
            byte[] data = entry.toByteArray();
            if (random.nextInt(3) == 0) {
                data[1 + random.nextInt(data.length - 1)] = (byte) random.nextInt();
            }
            String expected = describe(() -> CommandCodec.decode(data));
            assertEquals(
                    expected,
                    describe(() -> CommandCodec.decodeLazily(data, false)),
                    () -> HexFormat.of().formatHex(data));
            if (!expected.endsWith("Exception")) validCount++;
        }
        assertTrue(validCount > 1000, validCount + " valid entries");
    }

    @Test
    void onlyTransactionWithVeryManyOperationsIsDecodedLazily() throws Exception {
        List<Command.Op> few =
                ((Command.Txn) CommandCodec.decode(encode(ranges(1000))).command()).success();
        assertSame(few.getFirst(), few.getFirst());

        Command.Txn txn = ranges(50_000);
        for (int depth = 1; depth < CommandCodec.MAX_TXN_DEPTH - 1; depth++) txn = nest(txn);
        List<Command.Op> many =
                ((Command.Txn) CommandCodec.decode(encode(txn)).command()).success();
        assertNotSame(many.getFirst(), many.getFirst());
    }

    @Test
    void nestingLimitEqualsThatOfEagerDecoding() throws Exception {
        for (Command.Txn innermost : List.of(ranges(0), ranges(1))) {
            Command.Txn txn = innermost;
            for (int depth = 1; depth <= CommandCodec.MAX_TXN_DEPTH + 3; depth++, txn = nest(txn)) {
                if (depth < CommandCodec.MAX_TXN_DEPTH) continue;
                byte[] data = encode(txn);
                assertEquals(
                        describe(() -> CommandCodec.decode(data)),
                        describe(() -> CommandCodec.decodeLazily(data, false)));
            }
        }
    }

    @Test
    void onlyTransactionsMayHaveManyFields() {
        assertTrue(CommandCodec.fitsInMemory(encode(ranges(1 << 16)), HEAP_BYTES));
        assertFalse(CommandCodec.fitsInMemory(encode(ranges(1 << 18)), HEAP_BYTES));
        var checkpoints =
                Collections.nCopies(
                        1 << 16, LeaseCheckpoint.newBuilder().setID(1).setRemainingTTL(1).build());
        assertFalse(
                CommandCodec.fitsInMemory(
                        encode(new Command.LeaseCheckpoint(checkpoints)), HEAP_BYTES));
    }

    private static Command.Txn ranges(int count) {
        Command.Op range = new Command.RangeOp(RangeQuery.single(new byte[] {1}));
        return new Command.Txn(List.of(), Collections.nCopies(count, range), List.of());
    }

    private static Command.Txn nest(Command.Txn txn) {
        return new Command.Txn(List.of(), List.of(txn), List.of());
    }

    private static byte[] encode(Command command) {
        return CommandCodec.encode(1, command, Caller.ANONYMOUS);
    }

    /** Returns the result without its unknown fields, which only eager decoding retains. */
    private static String describe(Callable<CommandCodec.Request> decoder) throws Exception {
        try {
            CommandCodec.Request request = decoder.call();
            if (!request.hasEffect()) return "no effect";
            byte[] data = CommandCodec.encode(1, request.command(), request.caller());
            CodedInputStream in = CodedInputStream.newInstance(data);
            in.setRecursionLimit(CommandCodec.MAX_MESSAGE_DEPTH);
            var parser = DiscardUnknownFieldsParser.wrap(InternalRaftRequest.parser());
            return HexFormat.of()
                    .formatHex(assertDoesNotThrow(() -> parser.parseFrom(in)).toByteArray());
        } catch (InvalidProtocolBufferException e) {
            return "InvalidProtocolBufferException";
        } catch (IllegalArgumentException e) {
            return e.getClass().getSimpleName();
        }
    }

    private static ByteString randomMessage(Random random, int depth) {
        ByteString message = ByteString.EMPTY;
        for (int count = depth == 0 ? 0 : random.nextInt(4); count > 0; count--) {
            int number = 1 + random.nextInt(5);
            message =
                    message.concat(
                            random.nextInt(5) == 0
                                    ? ByteString.copyFrom(new byte[] {(byte) (number << 3), 1})
                                    : field(number, randomMessage(random, depth - 1)));
        }
        return message;
    }

    private static ByteString field(int number, ByteString content) {
        return UnknownFieldSet.newBuilder()
                .mergeLengthDelimitedField(number, content)
                .build()
                .toByteString();
    }
}
