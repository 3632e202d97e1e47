package io.quorate.engine.node.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;

import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.node.codec.RaftMessage;
import io.quorate.engine.node.codec.RaftMessageCodec;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Member 1 has restarted and is connected to member 2. */
final class VoterConnectionsTest {
    private static final List<Long> VOTERS = List.of(1L, 2L, 3L);
    private static final int LIFETIME_TICKS = 5;

    private final Set<Long> connectedIds = new HashSet<>(Set.of(2L));
    private final VoterConnections check =
            new VoterConnections(1, LIFETIME_TICKS, connectedIds::contains);

    @ParameterizedTest
    @EnumSource(names = {"HEARTBEAT", "HEARTBEAT_RESP"})
    void waitsForVoterThatPeerIsConnectedTo(MessageType type) {
        receive(type, Set.of(1L, 3L));
        assertEquals(Set.of(3L), check.missingVoters());
        connectedIds.add(3L);
        assertEquals(Set.of(), check.missingVoters());
    }

    @Test
    void doesNotWaitForVoterThatIsDownOrForLearner() {
        receive(MessageType.HEARTBEAT, Set.of(1L, 3L));
        receive(MessageType.HEARTBEAT, Set.of(1L, 4L));
        assertEquals(Set.of(), check.missingVoters());
    }

    @Test
    void forgetsListOfSilentPeer() {
        receive(MessageType.HEARTBEAT, Set.of(1L, 3L));
        for (int i = 0; i < LIFETIME_TICKS; i++) check.tick(VOTERS);
        assertEquals(Set.of(3L), check.missingVoters());
        check.tick(VOTERS);
        assertEquals(Set.of(), check.missingVoters());
    }

    @Test
    void probeBeforeFirstHeartbeatDoesNotEndTheCheck() {
        assertEquals(Set.of(), check.missingVoters());
        receive(MessageType.HEARTBEAT, Set.of(1L, 3L));
        assertEquals(Set.of(3L), check.missingVoters());
    }

    @Test
    void laterRestartOfAnotherVoterIsIgnored() {
        receive(MessageType.HEARTBEAT, Set.of(1L));
        assertEquals(Set.of(), check.missingVoters());
        receive(MessageType.HEARTBEAT, Set.of(1L, 3L));
        assertEquals(Set.of(), check.missingVoters());
    }

    @Test
    void ignoresTruncatedId() {
        check.onReceived(
                2,
                message(MessageType.HEARTBEAT).withConnectedVoters(ByteString.copyFromUtf8("abc")));
        assertEquals(Set.of(), check.missingVoters());
    }

    /** Delivers a message from member 2, which is connected to the given members. */
    private void receive(MessageType type, Set<Long> connectedToSender) {
        var sender = new VoterConnections(2, LIFETIME_TICKS, connectedToSender::contains);
        sender.tick(VOTERS);
        byte[] bytes = RaftMessageCodec.encode(Envelope.of(sender.addTo(message(type))));
        check.onReceived(2, (RaftMessage) RaftMessageCodec.decodeEnvelope(bytes).message());
    }

    private static RaftMessage message(MessageType type) {
        var message =
                new Message(
                        type,
                        1,
                        2,
                        1,
                        0,
                        0,
                        List.of(),
                        0,
                        0,
                        null,
                        false,
                        0,
                        new byte[0],
                        List.of());
        return RaftMessage.of(message, false);
    }
}
