package io.quorate.engine.node.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.TestStorage;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.node.codec.RaftMessage;
import io.quorate.engine.node.codec.RaftMessageCodec;
import io.quorate.engine.node.snapshot.NewerClusterException;
import io.quorate.engine.node.snapshot.SnapshotStreamCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Future;

/** Member 1 is the local member. */
final class ProtocolGateTest {
    private static final int ELECTION_TICKS = 10;
    private static final Command COMPACT = new Command.Compact(1, false);

    private final StateStore store = new MemoryStorageProvider().openState(TestStorage.env(null));
    private final StateWriter state = StateWriter.open(store);
    private final ProtocolNegotiator negotiator =
            new ProtocolNegotiator(1, 3, ELECTION_TICKS, state);
    private final ProtocolGate gate = new ProtocolGate(state, negotiator);

    /** A request is a version, -1 for etcd, or empty for a silent one. */
    @ParameterizedTest
    @CsvSource({
        "0,3,3,3",
        "0,3,4,3",
        "0,3,,",
        "0,3,-1,",
        "0,3,0,",
        "0,3,2,",
        "3,3,3,",
        "3,4,4,",
        "3,3,-1,",
        "3,0,,0",
        "3,0,-1,0"
    })
    void nextVersionFollowsTheRequests(int version, Integer second, Integer third, Integer next) {
        startCluster(version);
        if (second != null) receiveRequest(2, second);
        if (third != null) receiveRequest(3, third);

        assertEquals(
                next == null ? OptionalInt.empty() : OptionalInt.of(next),
                negotiator.nextVersion());
    }

    @ParameterizedTest
    @CsvSource({"3,", ",", "4,4"})
    void version4WaitsForAMemberThatIsOlderOrDown(Integer third, Integer next) {
        startCluster(3);
        var upgraded = new ProtocolNegotiator(1, 4, ELECTION_TICKS, state);
        upgraded.onPeerRequest(2, 4, 4);
        if (third != null) upgraded.onPeerRequest(3, third, RaftMessage.NO_VERSION);

        assertEquals(
                next == null ? OptionalInt.empty() : OptionalInt.of(next), upgraded.nextVersion());
    }

    @ParameterizedTest
    @CsvSource({"0,-1,4", "3,-1,", "3,3,", "3,4,4", "3,5,4", "4,5,"})
    void nativeVersionRisesOnlyIfAMemberNeedsIt(int version, int needed, Integer next) {
        startCluster(version);
        var upgraded = new ProtocolNegotiator(1, 4, ELECTION_TICKS, state);
        upgraded.onPeerRequest(2, 4, needed);
        upgraded.onPeerRequest(3, 4, RaftMessage.NO_VERSION);
        assertEquals(
                next == null ? OptionalInt.empty() : OptionalInt.of(next), upgraded.nextVersion());
    }

    @Test
    void needOfAFollowerReachesTheLeaderAndEndsWithTheRaise() {
        startCluster(3);
        var leader = new ProtocolNegotiator(1, 4, ELECTION_TICKS, state);
        var follower = new ProtocolNegotiator(2, 4, ELECTION_TICKS, state);
        leader.onPeerRequest(3, 4, RaftMessage.NO_VERSION);
        var supported = follower.whenSupported(4);

        Message response = message(MessageType.HEARTBEAT_RESP, 1, 0, new byte[0]);
        RaftMessage sent = new ProtocolGate(state, follower).wrap(response).orElseThrow();
        var received = RaftMessageCodec.decodeEnvelope(RaftMessageCodec.encode(Envelope.of(sent)));
        new ProtocolGate(state, leader).accept(2, (RaftMessage) received.message());
        assertEquals(OptionalInt.of(4), leader.nextVersion());

        follower.tick();
        assertFalse(supported.isDone());
        apply(setVersion(4));
        follower.tick();
        assertEquals(Future.State.SUCCESS, supported.state());
        assertEquals(RaftMessage.NO_VERSION, follower.neededVersion());
    }

    @Test
    void needThatHasFailedDoesNotRaiseTheVersionLater() {
        startCluster(3);
        var upgraded = new ProtocolNegotiator(1, 4, ELECTION_TICKS, state);
        var supported = upgraded.whenSupported(4);
        for (int i = 0; i <= ELECTION_TICKS; i++) upgraded.tick();
        assertEquals(EtcdError.NOT_CAPABLE, ((EtcdException) supported.exceptionNow()).error());

        upgraded.onPeerRequest(2, 4, RaftMessage.NO_VERSION);
        upgraded.onPeerRequest(3, 4, RaftMessage.NO_VERSION);
        assertEquals(OptionalInt.empty(), upgraded.nextVersion());
    }

    @ParameterizedTest
    @CsvSource({"-1,false", "0,true", "3,true"})
    void etcdLeaderIsNotReplacedEarly(int request, boolean tolerates) {
        startCluster(0);
        receiveRequest(2, request);

        assertEquals(tolerates, gate.toleratesEarlyElection(2));
    }

    @Test
    void requestOfASilentMemberExpires() {
        startCluster(0);
        receiveRequest(3, 3);
        for (int i = 0; i <= ELECTION_TICKS; i++) negotiator.tick();
        receiveRequest(2, 3);

        assertEquals(OptionalInt.empty(), negotiator.nextVersion());
    }

    @Test
    void memberThatNeverStartedDoesNotPreventARaise() {
        startCluster(0);
        addMember(4);
        receiveRequest(2, 3);
        receiveRequest(3, 3);

        assertEquals(OptionalInt.of(3), negotiator.nextVersion());
    }

    @ParameterizedTest
    @CsvSource({"0,0,false", "0,1,true", "0,3,true", "3,0,false", "3,1,true", "3,3,true"})
    void entriesAreRestrictedIfEtcdMustNotApplyThem(
            int version, int requiredProtocol, boolean restricted) {
        startCluster(version);
        byte[] data = CommandCodec.encode(1, COMPACT, Caller.ANONYMOUS);
        if (requiredProtocol > 0) data = CommandCodec.withRequiredProtocol(data, requiredProtocol);
        for (MessageType type : List.of(MessageType.APP, MessageType.PROP)) {
            byte[] bytes =
                    RaftMessageCodec.encode(
                            Envelope.of(gate.wrap(message(type, 2, 100, data)).orElseThrow()));

            assertEquals(type.ordinal() + (restricted ? 64 : 0), bytes[1]);
            assertEquals(type, RaftMessageCodec.decode(bytes).type());
        }
    }

    @Test
    void entryThatChangesTheVersionRequiresNativeMode() {
        for (int version : new int[] {0, 3}) {
            byte[] data = CommandCodec.encode(1, setVersion(version), Caller.ANONYMOUS);
            assertEquals(3, CommandCodec.requiredProtocol(data));
        }
    }

    @ParameterizedTest
    @CsvSource({"0,false", "3,true"})
    void snapshotIsRestrictedUnlessItHasVersion0(int version, boolean restricted) {
        Message snapshot = message(MessageType.SNAP, 2, 0, new byte[0]);
        assertEquals(restricted, gate.wrapSnapshot(snapshot, version).restricted());
    }

    @Test
    void entriesBeforeAReturnToVersion0AreNotSent() {
        startCluster(3);
        apply(setVersion(0));
        long index = state.applied().index();

        assertEquals(
                Optional.empty(), gate.wrap(message(MessageType.APP, 2, index - 1, new byte[0])));
        assertTrue(gate.wrap(message(MessageType.APP, 2, index, new byte[0])).isPresent());
    }

    @Test
    void nativeProposalIsDroppedWhileEtcdIsAMember() {
        startCluster(0);
        byte[] data = CommandCodec.encode(1, setVersion(3), Caller.ANONYMOUS);
        RaftMessage proposal = RaftMessage.of(message(MessageType.PROP, 1, 0, data), true);
        assertTrue(gate.accept(3, proposal));
        receiveRequest(2, RaftMessage.NO_VERSION);
        assertFalse(gate.accept(3, proposal));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, ClusterProtocol.LATEST + 1})
    void storeAndSnapshotOfAnUnsupportedVersionAreRejected(int version) throws IOException {
        var protocol = new ClusterProtocol(version, 0, 0, EtcdApplySettings.DEFAULT);
        state.putMeta(ClusterProtocol.META_KEY, protocol.encode());
        state.commit(StateStore.Durability.SYNC).join();
        var snapshot = new ByteArrayOutputStream();
        try (var view = state.storage().view()) {
            SnapshotStreamCodec.write(view, snapshot);
        }

        assertThrows(
                StorageException.IncompatibleFormatException.class, () -> StateWriter.open(store));
        try (var installer = state.beginInstall(new LogPosition(9, 1))) {
            var in = new ByteArrayInputStream(snapshot.toByteArray());
            assertThrows(
                    NewerClusterException.class, () -> SnapshotStreamCodec.read(in, installer));
        }
    }

    private void startCluster(int version) {

        for (long id = 1; id <= 3; id++) {
            addMember(id);
            apply(new Command.MemberAttributes(id, "m" + id, List.of("http://c" + id)));
        }
        apply(setVersion(version));
    }

    private void addMember(long id) {
        apply(
                new Command.MemberAdd(
                        new Member(id, "", List.of("http://p" + id), List.of(), false)));
    }

    private static Command setVersion(int version) {
        return new Command.ClusterVersion("3.7.0", OptionalInt.of(version));
    }

    private void apply(Command command) {
        state.apply(command, new LogPosition(state.applied().index() + 1, 1));
    }

    private void receiveRequest(long from, int version) {
        Message response = message(MessageType.HEARTBEAT_RESP, 1, 0, new byte[0]);
        byte[] bytes =
                RaftMessageCodec.encode(Envelope.of(new RaftMessage(response, false, version)));
        assertTrue(
                gate.accept(from, (RaftMessage) RaftMessageCodec.decodeEnvelope(bytes).message()));
    }

    private static Message message(MessageType type, long to, long index, byte[] data) {
        List<Entry> entries = List.of(new Entry(1, index + 1, EntryType.NORMAL, data));
        return new Message(
                type, to, 1, 1, 1, index, entries, 0, 0, null, false, 0, new byte[0], List.of());
    }
}
