package io.quorate.engine.state.command;

import static io.quorate.engine.state.Requests.EMPTY;
import static io.quorate.engine.state.Requests.bytes;
import static io.quorate.engine.state.Requests.compare;
import static io.quorate.engine.state.Requests.delete;
import static io.quorate.engine.state.Requests.get;
import static io.quorate.engine.state.Requests.op;
import static io.quorate.engine.state.Requests.put;
import static io.quorate.engine.state.Requests.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.engine.state.DeepToString;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/** Tests the validation of requests before they are proposed. */
class RequestValidatorTest {
    private static final List<Command.Op> NO_OPS = List.of();

    private static void assertRejected(
            EtcdError error, int code, String message, Executable check) {
        EtcdException exception = assertThrows(EtcdException.class, check);
        assertEquals(error, exception.error());
        assertEquals(code, exception.error().grpcCode());
        assertEquals(message, exception.getMessage());
    }

    private static void assertRejected(EtcdError error, Command.Txn txn) {
        EtcdException exception =
                assertThrows(EtcdException.class, () -> RequestValidator.check(txn, 128));
        assertEquals(error, exception.error());
    }

    private static Command.Txn txnOf(Command.Op... ops) {
        return txn(List.of(), List.of(ops), NO_OPS);
    }

    @Test
    @Tag("KV-02")
    @Tag("ER-01")
    @Tag("TX-13")
    void rejectsEmptyKey() {
        String message = "etcdserver: key is not provided";
        EtcdError error = EtcdError.KEY_NOT_PROVIDED;
        assertRejected(error, 3, message, () -> RequestValidator.check(get("").build()));
        assertRejected(error, 3, message, () -> RequestValidator.check(put("", "1")));
        assertRejected(error, 3, message, () -> RequestValidator.check(delete("")));
        assertRejected(error, txnOf(put("", "1")));
        assertRejected(error, txnOf(txnOf(delete(""))));
        assertRejected(error, txn(List.of(), NO_OPS, List.of(op(get("").build()))));
        var compare = compare("", CompareTarget.MOD, CompareResult.EQUAL, 0);
        assertRejected(error, txn(List.of(compare), NO_OPS, NO_OPS));
    }

    @Test
    @Tag("KV-03")
    @Tag("ER-08")
    void rejectsUnknownSortOptions() {
        String message = "etcdserver: invalid sort option";
        EtcdError error = EtcdError.INVALID_SORT_OPTION;
        RequestValidator.checkSortOptions(sortedBy(2, 4));
        for (int invalidNumber : new int[] {-1, 5, Integer.MAX_VALUE}) {
            assertRejected(
                    error,
                    3,
                    message,
                    () -> RequestValidator.checkSortOptions(sortedBy(invalidNumber, 0)));
            assertRejected(
                    error,
                    3,
                    message,
                    () -> RequestValidator.checkSortOptions(sortedBy(0, invalidNumber)));
        }
    }

    private static RangeQuery sortedBy(int order, int target) {
        return new RangeQuery(
                RangeRequest.newBuilder()
                        .setSortOrderValue(order)
                        .setSortTargetValue(target)
                        .build());
    }

    @Test
    @Tag("KV-33")
    @Tag("KV-34")
    @Tag("ER-03")
    @Tag("ER-04")
    void rejectsValueOrLeaseThatIsAlsoIgnored() {
        var putIgnoringValue =
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setValue(ByteString.copyFromUtf8("1"))
                                .setIgnoreValue(true)
                                .build());
        var putIgnoringLease =
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setValue(ByteString.copyFromUtf8("1"))
                                .setLease(7)
                                .setIgnoreLease(true)
                                .build());
        assertRejected(
                EtcdError.VALUE_PROVIDED,
                3,
                "etcdserver: value is provided",
                () -> RequestValidator.check(putIgnoringValue));
        assertRejected(
                EtcdError.LEASE_PROVIDED,
                3,
                "etcdserver: lease is provided",
                () -> RequestValidator.check(putIgnoringLease));
        assertRejected(EtcdError.VALUE_PROVIDED, txnOf(putIgnoringValue));
    }

    @Test
    @Tag("TX-02")
    @Tag("TX-04")
    @Tag("ER-05")
    @Tag("SE-43")
    void opLimitAppliesToComparesAndEachBranch() {
        List<Command.Op> ops = Collections.nCopies(3, op(get("a").build()));
        var compare = compare("a", CompareTarget.MOD, CompareResult.EQUAL, 0);
        RequestValidator.check(txn(List.of(compare), ops, ops), 3);
        for (Command.Txn oversizedTxn :
                List.of(
                        txn(List.of(), ops, NO_OPS),
                        txn(List.of(), NO_OPS, ops),
                        txn(Collections.nCopies(3, compare), NO_OPS, NO_OPS))) {
            assertRejected(
                    EtcdError.TOO_MANY_OPS,
                    3,
                    "etcdserver: too many operations in txn request",
                    () -> RequestValidator.check(oversizedTxn, 2));
        }
    }

    @Test
    @Tag("TX-03")
    void nestedTxnsGetRemainingOpBudget() {
        Command.Op range = op(get("a").build());
        Command.Txn nestedTxn = txnOf(range, range);
        RequestValidator.check(txnOf(nestedTxn, nestedTxn), 4);
        assertThrows(
                EtcdException.class, () -> RequestValidator.check(txnOf(nestedTxn, nestedTxn), 3));
        RequestValidator.check(txnOf(txnOf(txnOf(range))), 3);
        assertThrows(
                EtcdException.class, () -> RequestValidator.check(txnOf(txnOf(txnOf(range))), 2));
        RequestValidator.check(txnOf(txnOf()), 1);
    }

    @Test
    @Tag("TX-08")
    void emptyOperationFailsWithKeyNotFound() {
        assertRejected(EtcdError.KEY_NOT_FOUND, txnOf(new Command.EmptyOp()));
        Command.Op[] tooManyOps = new Command.Op[129];
        Arrays.fill(tooManyOps, new Command.EmptyOp());
        assertRejected(EtcdError.TOO_MANY_OPS, txnOf(tooManyOps));
    }

    @Test
    @Tag("TX-05")
    @Tag("TX-24")
    @Tag("ER-06")
    void rejectsDuplicateWritesInOneBranch() {
        String message = "etcdserver: duplicate key given in txn request";
        EtcdError error = EtcdError.DUPLICATE_KEY;
        Command.Txn duplicatePuts = txnOf(put("a", "1"), put("a", "2"));
        assertRejected(error, 3, message, () -> RequestValidator.check(duplicatePuts, 128));
        assertRejected(error, txnOf(put("a", "1"), delete("a")));
        assertRejected(error, txnOf(delete("a"), put("a", "1")));
        assertRejected(error, txnOf(delete("a", "c"), put("b", "1")));
        assertRejected(error, txnOf(put("b", "1"), txnOf(delete("a", "c"))));
        assertRejected(error, txnOf(txnOf(put("a", "1")), txnOf(put("a", "1"))));
        RequestValidator.check(txnOf(delete("a", "c"), put("c", "1")), 128);
        RequestValidator.check(txnOf(delete("c", "a"), put("b", "1")), 128);
    }

    @Test
    @Tag("TX-06")
    void allowsSameKeyInBothBranches() {
        List<Command.Op> puts = List.of(put("a", "1"));
        Command.Txn putInBothBranches = txn(List.of(), puts, puts);
        RequestValidator.check(putInBothBranches, 128);
        RequestValidator.check(txnOf(putInBothBranches), 128);
        assertRejected(EtcdError.DUPLICATE_KEY, txnOf(putInBothBranches, put("a", "1")));
        assertRejected(EtcdError.DUPLICATE_KEY, txnOf(putInBothBranches, putInBothBranches));
        Command.Txn putInFailureBranch = txn(List.of(), NO_OPS, puts);
        assertRejected(EtcdError.DUPLICATE_KEY, txnOf(putInFailureBranch, put("a", "1")));
    }

    @Test
    @Tag("TX-07")
    void allowsOverlappingDeletes() {
        RequestValidator.check(txnOf(delete("a", "c"), delete("b", "d"), delete("b")), 128);
    }

    /** Compares the validator with a naive list-based implementation of the same rules. */
    @Test
    @Tag("TX-05")
    void duplicateDetectionMatchesReference() {
        long seed = Long.getLong("quorate.state.seed", new Random().nextLong());
        Random random = new Random(seed);
        int rejections = 0;
        for (int i = 0; i < 20_000; i++) {
            Command.Txn txn = randomTxn(random, 3);
            boolean expected = isRejectedByReference(txn);
            if (expected) rejections++;
            boolean actual = isRejected(txn);
            assertEquals(
                    expected,
                    actual,
                    () -> "-Dquorate.state.seed=" + seed + " " + DeepToString.of(txn));
        }
        assertEquals(
                true,
                rejections > 1000 && rejections < 19_000,
                rejections + " transactions were rejected");
    }

    private static boolean isRejected(Command.Txn txn) {
        try {
            RequestValidator.check(txn, 1000);
            return false;
        } catch (EtcdException e) {
            assertEquals(EtcdError.DUPLICATE_KEY, e.error());
            return true;
        }
    }

    private static Command.Txn randomTxn(Random random, int depth) {
        return txn(List.of(), randomOps(random, depth), randomOps(random, depth));
    }

    private static List<Command.Op> randomOps(Random random, int depth) {
        List<Command.Op> ops = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            ops.add(
                    switch (random.nextInt(depth > 0 ? 5 : 3)) {
                        case 0, 1 -> put(randomLetter(random), "1");
                        case 2 -> randomDelete(random);
                        default -> randomTxn(random, depth - 1);
                    });
        }
        return ops;
    }

    private static Command.DeleteRange randomDelete(Random random) {
        String end =
                switch (random.nextInt(6)) {
                    case 0 -> "\0";
                    case 1, 2, 3 -> "";
                    default -> randomLetter(random);
                };
        return delete(randomLetter(random), end);
    }

    private static String randomLetter(Random random) {
        return String.valueOf((char) ('a' + random.nextInt(24)));
    }

    private static final class DuplicateKeyException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private record Writes(Set<String> puts, List<byte[][]> deletes) {}

    private static boolean isRejectedByReference(Command.Txn txn) {
        try {
            collectWrites(txn.success());
            collectWrites(txn.failure());
            return false;
        } catch (DuplicateKeyException e) {
            return true;
        }
    }

    private static Writes collectWrites(List<Command.Op> ops) {
        Writes writes = new Writes(new TreeSet<>(), new ArrayList<>());
        for (Command.Op op : ops) {
            if (op instanceof Command.DeleteRange delete) {
                writes.deletes.add(
                        new byte[][] {
                            delete.key(),
                            delete.rangeEnd().length == 0
                                    ? bytes(Requests.text(delete.key()) + "\0")
                                    : delete.rangeEnd()
                        });
            }
        }
        for (Command.Op op : ops) {
            if (!(op instanceof Command.Txn nestedTxn)) continue;
            Writes success = collectWrites(nestedTxn.success());
            Writes failure = collectWrites(nestedTxn.failure());
            for (String key : success.puts) addPutOrThrowOnDuplicate(writes, key, Set.of());
            for (String key : failure.puts) addPutOrThrowOnDuplicate(writes, key, success.puts);
            writes.deletes.addAll(success.deletes);
            writes.deletes.addAll(failure.deletes);
        }
        for (Command.Op op : ops) {
            if (op instanceof Command.Put put) {
                addPutOrThrowOnDuplicate(writes, Requests.text(put.key()), Set.of());
            }
        }
        return writes;
    }

    private static void addPutOrThrowOnDuplicate(
            Writes writes, String key, Set<String> allowedDuplicates) {
        if (writes.puts.contains(key) && !allowedDuplicates.contains(key)) {
            throw new DuplicateKeyException();
        }
        for (byte[][] range : writes.deletes) {
            if (Arrays.compareUnsigned(range[0], bytes(key)) <= 0
                    && Arrays.compareUnsigned(bytes(key), range[1]) < 0) {
                throw new DuplicateKeyException();
            }
        }
        writes.puts.add(key);
    }

    @Test
    void txnIsReadOnlyIfAllOpsAreRanges() {
        Command.Put put = new Command.Put(bytes("a"), EMPTY, 0);
        assertEquals(true, RequestValidator.isReadOnly(txnOf()));
        assertEquals(true, RequestValidator.isReadOnly(txnOf(op(get("a").build()))));
        assertEquals(false, RequestValidator.isReadOnly(txnOf(op(get("a").build()), put)));
    }

    @Test
    void limitsOperationsAcrossAllLevels() {
        // 32 + 32 * 32 + 32 * 32 * 63 operations; each level is within its own limit.
        Command.Txn tooLarge = repeat(32, repeat(32, repeat(63, op(get("a").build()))));
        assertRejected(EtcdError.TOO_MANY_OPS, tooLarge);
        RequestValidator.check(tooLarge, 30_000);
        RequestValidator.check(repeat(32, repeat(32, repeat(62, op(get("a").build())))), 128);
    }

    private static Command.Txn repeat(int count, Command.Op op) {
        return txn(List.of(), Collections.nCopies(count, op), NO_OPS);
    }
}
