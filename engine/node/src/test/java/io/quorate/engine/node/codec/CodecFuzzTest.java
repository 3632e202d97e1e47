package io.quorate.engine.node.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.LeaseCheckpoint;
import io.quorate.api.proto.PutRequest;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.v2store.V2Command;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.StorageException;

import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/** Fuzz targets for the messages and log entries that peers send. */
class CodecFuzzTest {
    private static final byte[] KEY = {'k'};
    private static final byte[] EMPTY = {};

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class, saveGeneratedInputs = false)
    void message(byte[] input) {
        byte[] encoded = RaftMessageCodec.encode(RaftMessageCodec.decodeEnvelope(input));
        assertArrayEquals(
                encoded,
                assertDoesNotThrow(
                        () -> RaftMessageCodec.encode(RaftMessageCodec.decodeEnvelope(encoded))));
    }

    static List<byte[]> messageSeeds() {
        var entry = new Entry(2, 4, EntryType.NORMAL, EMPTY);
        var snapshot = new Snapshot(9, 2, ConfState.ofVoters(List.of(1L, 2L)), EMPTY);
        return Stream.concat(
                        Stream.of(
                                encodeMessage(MessageType.APP, List.of(entry), null),
                                encodeMessage(MessageType.SNAP, List.of(), snapshot)),
                        PeerMessageTest.samples().stream()
                                .map(sample -> HexFormat.of().parseHex(sample.hex())))
                .toList();
    }

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class)
    void call(byte[] input) {
        assertArrayEquals(input, PeerCall.decode(2, 1, input).encode());
    }

    static List<byte[]> callSeeds() {
        return Stream.of(PeerCall.Kind.values())
                .map(kind -> PeerMessageTest.call(kind, 7).encode())
                .toList();
    }

    private static byte[] encodeMessage(MessageType type, List<Entry> entries, Snapshot snapshot) {
        return RaftMessageCodec.encode(
                new Message(
                        type, 1, 2, 2, 2, 3, entries, 3, 0, snapshot, false, 0, KEY, List.of()));
    }

    @FuzzTarget(
            allowedExceptions = {
                InvalidProtocolBufferException.class,
                IllegalArgumentException.class,
                StorageException.CorruptionException.class
            },
            saveGeneratedInputs = false)
    void command(byte[] input) throws InvalidProtocolBufferException {
        CommandCodec.requestId(input);
        CommandCodec.Request request = CommandCodec.decode(input);
        if (!request.hasEffect()) return;
        byte[] encoded = CommandCodec.encode(1, request.command(), request.caller());
        CommandCodec.Request decoded = assertDoesNotThrow(() -> CommandCodec.decode(encoded));
        assertArrayEquals(encoded, CommandCodec.encode(1, decoded.command(), decoded.caller()));
    }

    static List<byte[]> commandSeeds() {
        var put =
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ZeroCopyBytes.of(KEY))
                                .setValue(ZeroCopyBytes.of(KEY))
                                .setLease(7)
                                .setPrevKv(true)
                                .build());
        var compare =
                Compare.newBuilder()
                        .setKey(ZeroCopyBytes.of(KEY))
                        .setTarget(CompareTarget.MOD)
                        .setResult(CompareResult.LESS)
                        .setModRevision(5)
                        .build();
        var range = new Command.RangeOp(RangeQuery.single(KEY));
        var nestedTxn = new Command.Txn(List.of(), List.of(range), List.of());
        return Stream.<Command>of(
                        put,
                        new Command.DeleteRange(
                                DeleteRangeRequest.newBuilder()
                                        .setKey(ZeroCopyBytes.of(KEY))
                                        .setPrevKv(true)
                                        .build()),
                        new Command.Txn(List.of(compare), List.of(put), List.of(nestedTxn)),
                        new Command.LeaseGrant(7, 60),
                        new Command.LeaseCheckpoint(
                                List.of(
                                        LeaseCheckpoint.newBuilder()
                                                .setID(7)
                                                .setRemainingTTL(30)
                                                .build())),
                        new Command.MemberAttributes(1, "a", List.of("http://a:2379")),
                        new Command.RaiseAlarm(new Alarm(1, Alarm.NOSPACE)),
                        new Command.V2Write(new V2Command.Set("/1/a", "b", false, 0, false, 1)),
                        new AuthCommand.UserAdd("alice", "", true),
                        new AuthCommand.ExternalLogin("ldap:bob", List.of("reader"), 60, "p"),
                        new AuthCommand.RoleGrantPermission(
                                "reader", new Permission(0, KEY, EMPTY)))
                .map(command -> CommandCodec.encode(1, command, new Caller("root", 2)))
                .toList();
    }
}
