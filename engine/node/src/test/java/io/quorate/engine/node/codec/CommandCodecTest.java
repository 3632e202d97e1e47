package io.quorate.engine.node.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.LeaseCheckpoint;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.internal.InternalRaftRequest;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.v2store.V2Command;

import org.junit.jupiter.api.Test;

import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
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
        Command.Op put = TestMember.putCommand("k", "v");
        var txn = new Command.Txn(List.of(), List.of(put), List.of());
        for (int depth = 1; depth < RequestValidator.MAX_TXN_OPS; depth++) {
            txn = new Command.Txn(List.of(), List.of(txn), List.of());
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
    void unknownFieldsOfAClientDoNotReachTheEntry() throws Exception {
        var unknown = UnknownFieldSet.newBuilder().mergeVarintField(1400, 1).build();
        var nested = TxnRequest.newBuilder().setUnknownFields(unknown);
        nested.addCompareBuilder().setUnknownFields(unknown);
        nested.addSuccessBuilder()
                .setUnknownFields(unknown)
                .getRequestPutBuilder()
                .setUnknownFields(unknown);
        nested.addSuccessBuilder().getRequestRangeBuilder().setUnknownFields(unknown);
        nested.addFailureBuilder().getRequestDeleteRangeBuilder().setUnknownFields(unknown);
        var txn = nested.clone().addSuccess(RequestOp.newBuilder().setRequestTxn(nested));
        var grant = AuthRoleGrantPermissionRequest.newBuilder().setUnknownFields(unknown);
        grant.getPermBuilder().setUnknownFields(unknown);
        for (Command command :
                List.of(
                        new Command.Txn(txn.build()),
                        new Command.Put(PutRequest.newBuilder().setUnknownFields(unknown).build()),
                        new Command.LeaseRevoke(
                                LeaseRevokeRequest.newBuilder().setUnknownFields(unknown).build()),
                        new AuthCommand.RoleAdd(
                                AuthRoleAddRequest.newBuilder().setUnknownFields(unknown).build()),
                        new AuthCommand.RoleGrantPermission(grant.build()))) {
            byte[] data = CommandCodec.encode(7, command, Caller.ANONYMOUS);
            var parser = DiscardUnknownFieldsParser.wrap(InternalRaftRequest.parser());
            assertArrayEquals(parser.parseFrom(data).toByteArray(), data, command::toString);
        }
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
                                    LeaseCheckpoint.newBuilder()
                                            .setID(random.nextLong())
                                            .setRemainingTTL(random.nextLong())
                                            .build(),
                                    LeaseCheckpoint.newBuilder().setID(random.nextLong()).build()));
            case 8 -> new Command.RaiseAlarm(new Alarm(random.nextLong(), random.nextInt(9)));
            case 9 -> new Command.ClearAlarm(new Alarm(random.nextLong(), random.nextInt(9)));
            case 10 ->
                    random.nextBoolean()
                            ? new Command.Downgrade(
                                    new DowngradeInfo(random.nextBoolean(), "3.6.0"))
                            : random.nextBoolean()
                                    ? new Command.BeginRestore()
                                    : new Command.CompleteRestore(
                                            random.nextLong(),
                                            random.nextLong(),
                                            random.nextLong());
            case 11 -> randomAuthCommand();
            case 12 -> new Command.V2Write(randomV2Command());
            default -> new Command.ClusterVersion("3.7.0");
        };
    }

    private Caller randomCaller() {
        return random.nextBoolean() ? Caller.ANONYMOUS : new Caller("usér", random.nextLong());
    }

    private AuthCommand randomAuthCommand() {
        return switch (random.nextInt(19)) {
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
                    random.nextBoolean()
                            ? new AuthCommand.RoleGrantPermission(
                                    AuthRoleGrantPermissionRequest.getDefaultInstance())
                            : new AuthCommand.RoleGrantPermission(
                                    "r",
                                    new Permission(
                                            random.nextInt(5), randomBytes(), randomBytes()));
            case 14 -> new AuthCommand.RoleRevokePermission("r", randomBytes(), randomBytes());
            case 15 -> new AuthCommand.RoleGet("r");
            case 16 -> new AuthCommand.Logout("u", "id", random.nextLong(), random.nextLong());
            case 17 -> new AuthCommand.UserChangePassword("u", "aGFzaA==").asOwner();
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
                PutRequest.newBuilder()
                        .setKey(ZeroCopyBytes.of(randomBytes()))
                        .setValue(ZeroCopyBytes.of(randomBytes()))
                        .setLease(random.nextLong())
                        .setPrevKv(random.nextBoolean())
                        .setIgnoreValue(random.nextBoolean())
                        .setIgnoreLease(random.nextBoolean())
                        .build());
    }

    private Command.DeleteRange randomDeleteRange() {
        return new Command.DeleteRange(
                DeleteRangeRequest.newBuilder()
                        .setKey(ZeroCopyBytes.of(randomBytes()))
                        .setRangeEnd(ZeroCopyBytes.of(randomBytes()))
                        .setPrevKv(random.nextBoolean())
                        .build());
    }

    private Command.Txn randomTxn(int depth) {
        List<Compare> compares = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            compares.add(randomCompare());
        }
        return new Command.Txn(compares, randomOps(depth), randomOps(depth));
    }

    private Compare randomCompare() {
        var compare =
                Compare.newBuilder()
                        .setKey(ZeroCopyBytes.of(randomBytes()))
                        .setRangeEnd(ZeroCopyBytes.of(randomBytes()))
                        .setTargetValue(random.nextInt(6))
                        .setResultValue(random.nextInt(5));
        return random.nextBoolean()
                ? compare.setValue(ZeroCopyBytes.of(randomBytes())).build()
                : compare.setModRevision(random.nextLong()).build();
    }

    private List<Command.Op> randomOps(int depth) {
        List<Command.Op> ops = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            ops.add(
                    switch (random.nextInt(depth == 0 ? 4 : 5)) {
                        case 0 -> randomPut();
                        case 1 -> randomDeleteRange();
                        case 2 -> new Command.RangeOp(randomRangeQuery());
                        case 3 -> new Command.EmptyOp();
                        default -> randomTxn(depth - 1);
                    });
        }
        return ops;
    }

    private RangeQuery randomRangeQuery() {
        return new RangeQuery(
                RangeRequest.newBuilder()
                        .setKey(ZeroCopyBytes.of(randomBytes()))
                        .setRangeEnd(ZeroCopyBytes.of(randomBytes()))
                        .setLimit(random.nextLong())
                        .setRevision(random.nextLong())
                        .setSortOrder(SortOrder.forNumber(random.nextInt(3)))
                        .setSortTarget(SortTarget.forNumber(random.nextInt(5)))
                        .setKeysOnly(random.nextBoolean())
                        .setCountOnly(random.nextBoolean())
                        .setMinModRevision(random.nextLong())
                        .setMaxModRevision(random.nextLong())
                        .setMinCreateRevision(random.nextLong())
                        .setMaxCreateRevision(random.nextLong())
                        .build());
    }

    private byte[] randomBytes() {
        byte[] bytes = new byte[random.nextInt(20)];
        random.nextBytes(bytes);
        return bytes;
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
