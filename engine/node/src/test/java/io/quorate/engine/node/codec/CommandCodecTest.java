package io.quorate.engine.node.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.api.proto.internal.InternalRaftRequest;
import io.quorate.engine.node.TestMember;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.v2store.V2Command;

import org.junit.jupiter.api.Test;

import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;

/** Round-trip tests with random commands. Reproduce a failure with {@code -Dcodec.seed=N}. */
class CommandCodecTest {
    private final long seed = Long.getLong("codec.seed", new Random().nextLong());
    private final Random random = new Random(seed);

    @Test
    void randomCommandsRoundTrip() throws Exception {
        for (int i = 0; i < 5_000; i++) {
            Command command = randomCommand();
            long id = random.nextLong();
            Caller caller = randomCaller();
            byte[] data = CommandCodec.encode(id, command, caller);
            assertEquals(id, CommandCodec.requestId(data), () -> "seed " + seed);
            CommandCodec.Request decoded = CommandCodec.decode(data);
            assertTrue(
                    deepEquals(new CommandCodec.Request(command, caller), decoded),
                    () -> "seed " + seed + ": " + command + " " + decoded);
        }
    }

    @Test
    void encodesEtcdInternalRaftRequest() throws Exception {
        byte[] data = CommandCodec.encode(7, TestMember.putCommand("k", "v"), Caller.ANONYMOUS);
        InternalRaftRequest request = InternalRaftRequest.parseFrom(data);
        assertEquals(7, request.getHeader().getID());
        assertEquals(0, request.getID());
        assertEquals("k", request.getPut().getKey().toStringUtf8());
        assertEquals("v", request.getPut().getValue().toStringUtf8());
    }

    @Test
    void decodesMaximallyNestedTransaction() throws Exception {
        Command.Op put = new Command.PutOp(TestMember.putCommand("k", "v"));
        var txn = new Command.Txn(List.of(), List.of(put), List.of());
        for (int depth = 1; depth < RequestValidator.MAX_TXN_OPS; depth++) {
            txn = new Command.Txn(List.of(), List.of(new Command.TxnOp(txn)), List.of());
        }
        RequestValidator.check(txn, RequestValidator.MAX_TXN_OPS);
        byte[] data = CommandCodec.encode(7, txn, Caller.ANONYMOUS);

        Command decoded = CommandCodec.decode(data).command();

        assertArrayEquals(data, CommandCodec.encode(7, decoded, Caller.ANONYMOUS));
    }

    @Test
    void errorNamesUnknownRequestField() {
        byte[] data =
                InternalRaftRequest.newBuilder()
                        .setUnknownFields(
                                UnknownFieldSet.newBuilder().mergeVarintField(1400, 1).build())
                        .build()
                        .toByteArray();
        var thrown = assertThrows(IllegalArgumentException.class, () -> CommandCodec.decode(data));
        assertTrue(thrown.getMessage().contains("1400"), thrown.getMessage());
    }

    @Test
    void rejectsMalformedData() {
        byte[] malformedData = {(byte) 0xff, (byte) 0xff, (byte) 0xff};
        assertThrows(
                InvalidProtocolBufferException.class, () -> CommandCodec.requestId(malformedData));
        assertThrows(
                InvalidProtocolBufferException.class, () -> CommandCodec.decode(malformedData));
    }

    @Test
    void rejectsMembershipChange() {
        var add =
                new Command.MemberAdd(new Member(1, "a", List.of("http://a:1"), List.of(), false));
        assertThrows(
                IllegalArgumentException.class,
                () -> CommandCodec.encode(1, add, Caller.ANONYMOUS));
    }

    private Command randomCommand() {
        return switch (random.nextInt(14)) {
            case 0 -> randomPut();
            case 1 -> randomDeleteRange();
            case 2 -> randomTxn(2);
            case 3 -> new Command.Compact(random.nextLong(), random.nextBoolean());
            case 4 ->
                    new Command.MemberAttributes(
                            random.nextLong(), "näme", List.of("http://a:1", "http://b:2"));
            case 5 -> new Command.LeaseGrant(random.nextLong(), random.nextLong());
            case 6 -> new Command.LeaseRevoke(random.nextLong());
            case 7 ->
                    new Command.LeaseCheckpoint(
                            List.of(
                                    new Command.Checkpoint(random.nextLong(), random.nextLong()),
                                    new Command.Checkpoint(random.nextLong(), 0)));
            case 8 -> new Command.RaiseAlarm(new Alarm(random.nextLong(), random.nextInt(9)));
            case 9 -> new Command.ClearAlarm(new Alarm(random.nextLong(), random.nextInt(9)));
            case 10 -> new Command.Downgrade(new DowngradeInfo(random.nextBoolean(), "3.6.0"));
            case 11 -> randomAuthCommand();
            case 12 -> new Command.V2Write(randomV2Command());
            default -> new Command.ClusterVersion("3.7.0");
        };
    }

    private Caller randomCaller() {
        return random.nextBoolean() ? Caller.ANONYMOUS : new Caller("usér", random.nextLong());
    }

    private AuthCommand randomAuthCommand() {
        return switch (random.nextInt(17)) {
            case 0 -> new AuthCommand.Enable();
            case 1 -> new AuthCommand.Disable();
            case 2 -> new AuthCommand.Status();
            case 3 -> new AuthCommand.Authenticate("u", "abc");
            case 4 -> new AuthCommand.UserAdd("u", "aGFzaA==", random.nextBoolean());
            case 5 -> new AuthCommand.UserDelete("u");
            case 6 -> new AuthCommand.UserChangePassword("u", "aGFzaA==");
            case 7 -> new AuthCommand.UserGrantRole("u", "r");
            case 8 -> new AuthCommand.UserRevokeRole("u", "r");
            case 9 -> new AuthCommand.UserGet("u");
            case 10 -> new AuthCommand.UserList();
            case 11 -> new AuthCommand.RoleAdd("r");
            case 12 -> new AuthCommand.RoleDelete("r");
            case 13 ->
                    new AuthCommand.RoleGrantPermission(
                            "r",
                            random.nextBoolean()
                                    ? Optional.empty()
                                    : Optional.of(
                                            new Permission(
                                                    random.nextInt(5),
                                                    randomBytes(),
                                                    randomBytes())));
            case 14 -> new AuthCommand.RoleRevokePermission("r", randomBytes(), randomBytes());
            case 15 -> new AuthCommand.RoleGet("r");
            default -> new AuthCommand.RoleList();
        };
    }

    private V2Command randomV2Command() {
        long time = random.nextLong();
        long expiresAt = random.nextLong();
        var precondition = new V2Command.Precondition("v", random.nextLong());
        boolean flag = random.nextBoolean();
        return switch (random.nextInt(7)) {
            case 0 -> new V2Command.Set("/1/é", "v", flag, expiresAt, random.nextBoolean(), time);
            case 1 ->
                    new V2Command.Create("/1/é", "v", flag, random.nextBoolean(), expiresAt, time);
            case 2 -> new V2Command.Update("/1/é", "v", expiresAt, flag, time);
            case 3 ->
                    new V2Command.CompareAndSwap("/1/é", precondition, "v", expiresAt, flag, time);
            case 4 -> new V2Command.Delete("/1/é", flag, random.nextBoolean(), time);
            case 5 -> new V2Command.CompareAndDelete("/1/é", precondition, time);
            default -> new V2Command.Expire(time);
        };
    }

    private Command.Put randomPut() {
        return new Command.Put(
                randomBytes(),
                randomBytes(),
                random.nextLong(),
                random.nextBoolean(),
                random.nextBoolean(),
                random.nextBoolean());
    }

    private Command.DeleteRange randomDeleteRange() {
        return new Command.DeleteRange(randomBytes(), randomBytes(), random.nextBoolean());
    }

    private Command.Txn randomTxn(int depth) {
        List<Command.Compare> compares = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            compares.add(randomCompare());
        }
        return new Command.Txn(compares, randomOps(depth), randomOps(depth));
    }

    private Command.Compare randomCompare() {
        Command.Target target = randomElement(Command.Target.values());
        boolean byValue = target == Command.Target.VALUE;
        return new Command.Compare(
                randomBytes(),
                randomBytes(),
                target,
                randomElement(Command.CompareResult.values()),
                byValue ? 0 : random.nextLong(),
                byValue ? randomBytes() : new byte[0]);
    }

    private List<Command.Op> randomOps(int depth) {
        List<Command.Op> ops = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            ops.add(
                    switch (random.nextInt(depth == 0 ? 4 : 5)) {
                        case 0 -> new Command.PutOp(randomPut());
                        case 1 -> new Command.DeleteRangeOp(randomDeleteRange());
                        case 2 -> new Command.RangeOp(randomRangeQuery());
                        case 3 -> new Command.EmptyOp();
                        default -> new Command.TxnOp(randomTxn(depth - 1));
                    });
        }
        return ops;
    }

    private RangeQuery randomRangeQuery() {
        return new RangeQuery(
                randomBytes(),
                randomBytes(),
                random.nextLong(),
                random.nextLong(),
                randomElement(RangeQuery.Order.values()),
                randomElement(RangeQuery.SortTarget.values()),
                random.nextBoolean(),
                random.nextBoolean(),
                random.nextLong(),
                random.nextLong(),
                random.nextLong(),
                random.nextLong());
    }

    private byte[] randomBytes() {
        byte[] bytes = new byte[random.nextInt(20)];
        random.nextBytes(bytes);
        return bytes;
    }

    private <E> E randomElement(E[] values) {
        return values[random.nextInt(values.length)];
    }

    /** Compares records by value, including their arrays. */
    private static boolean deepEquals(Object a, Object b) throws ReflectiveOperationException {
        if (a instanceof byte[] x && b instanceof byte[] y) {
            return Arrays.equals(x, y);
        }
        if (a instanceof List<?> x && b instanceof List<?> y) {
            boolean same = x.size() == y.size();
            for (int i = 0; same && i < x.size(); i++) {
                same = deepEquals(x.get(i), y.get(i));
            }
            return same;
        }
        if (!(a instanceof Record) || a.getClass() != b.getClass()) {
            return Objects.equals(a, b);
        }
        for (RecordComponent component : a.getClass().getRecordComponents()) {
            if (!deepEquals(component.getAccessor().invoke(a), component.getAccessor().invoke(b))) {
                return false;
            }
        }
        return true;
    }
}
