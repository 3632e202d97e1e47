package io.quorate.engine.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.node.codec.MemberRole;
import io.quorate.engine.node.codec.PeerCall;
import io.quorate.engine.node.codec.RaftMessageCodec;
import io.quorate.engine.node.membership.IdentityGate;
import io.quorate.engine.node.metrics.AppendStatistics;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.peer.PeerHandler;
import io.quorate.engine.node.peer.PeerRoles;
import io.quorate.engine.node.protocol.ProtocolGate;
import io.quorate.engine.node.protocol.ProtocolNegotiator;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.node.witness.TimelineGate;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.testing.CapturedLog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.LongStream;

@Timeout(60)
final class PeerManagerTest {
    private static final Member SELF =
            new Member(1, "a", List.of("http://member:1"), List.of(), false);

    private final List<RaftEvent> events = new ArrayList<>();
    private final List<PeerCall> calls = new ArrayList<>();
    private final ShutdownCoordinator shutdown =
            new ShutdownCoordinator(1, false, TestMember.CONFIG.tick(), failure -> {}, () -> {});

    /**
     * Members that start together can connect to each other before the constructor has returned.
     */
    @Test
    void peerThatConnectsDuringOpenIsDialedBack() throws Exception {
        Peer connectingPeer = new Peer(2, List.of("http://member:2"));
        CompletableFuture<Optional<RejectionReason>> admissionResult = new CompletableFuture<>();
        RecordingTransport transport = new RecordingTransport();
        try (StateWriter state =
                StateWriter.open(new MemoryStorageProvider().openState(TestStorage.env(null)))) {
            PeerManager peerManager =
                    peerManager(
                            state,
                            false,
                            handler -> {
                                Thread connectingThread =
                                        Thread.ofPlatform()
                                                .start(() -> {
                                                    try {
                                                        admissionResult.complete(
                                                                handler.admit(connectingPeer));
                                                    } catch (RuntimeException e) {
                                                        admissionResult.completeExceptionally(e);
                                                    }
                                                });
                                Wait.until(() ->
                                        connectingThread.getState() == Thread.State.BLOCKED
                                                || !connectingThread.isAlive());
                                return transport;
                            });
            assertEquals(Optional.empty(), admissionResult.get(30, TimeUnit.SECONDS));
            peerManager.updatePeers(
                    List.of(
                            SELF,
                            new Member(2, "b", List.of("http://member:2"), List.of(), false)));
            assertEquals(List.of(connectingPeer), transport.dialedPeers);
            peerManager.close();
        }
    }

    @Test
    void callIsHandledOnlyAfterTheIdentityCheckAndIsNoSnapshotHeader() {
        List<PeerHandler> handlers = new ArrayList<>();
        try (StateWriter state =
                        StateWriter.open(
                                new MemoryStorageProvider().openState(TestStorage.env(null)));
                PeerManager _ =
                        peerManager(
                                state,
                                false,
                                handler -> {
                                    handlers.add(handler);
                                    return new RecordingTransport();
                                })) {
            PeerHandler handler = handlers.getFirst();
            var call = new PeerCall(1, 2, PeerCall.Kind.RENEW, 3, new long[] {7});
            byte[] bytes = RaftMessageCodec.encode(Envelope.of(call));
            handler.onMessage(2, withIdentity(bytes, identityGate(state, false).identity()));
            assertThrows(
                    IOException.class,
                    () -> handler.receiveSnapshot(2, bytes, InputStream.nullInputStream()));
            assertEquals(List.of(), calls);

            handler.onMessage(2, bytes);
            assertEquals(1, calls.size());
            assertEquals(List.of(), events);
        }
    }

    @Test
    void invalidMessagesDoNotReachRaft() throws Exception {

        List<PeerHandler> handlers = new ArrayList<>();
        try (StateWriter state =
                        StateWriter.open(
                                new MemoryStorageProvider().openState(TestStorage.env(null)));
                PeerManager _ =
                        peerManager(
                                state,
                                false,
                                handler -> {
                                    handlers.add(handler);
                                    return new RecordingTransport();
                                })) {
            PeerHandler handler = handlers.getFirst();
            byte[] heartbeat = encode(MessageType.HEARTBEAT);
            handler.onMessage(2, encode(MessageType.BEAT));
            handler.onMessage(2, encode(MessageType.SNAP));
            assertThrows(
                    IOException.class,
                    () -> handler.receiveSnapshot(2, heartbeat, InputStream.nullInputStream()));
            assertEquals(List.of(), events);
            handler.onMessage(2, heartbeat);
            assertEquals(1, events.size());

            // The sender knows this member by another data directory.
            ByteString other = identityGate(state, false).identity();
            handler.onMessage(2, withIdentity(heartbeat, other));
            byte[] header = withIdentity(encode(MessageType.SNAP), other);
            IOException refusal =
                    assertThrows(
                            IOException.class,
                            () ->
                                    handler.receiveSnapshot(
                                            2, header, InputStream.nullInputStream()));
            assertEquals(
                    "the snapshot is from a cluster with another identity", refusal.getMessage());
            assertEquals(1, events.size());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void strangerCanReportTheRemovalOfAnEmptyMemberOnly(boolean restored) {
        List<PeerHandler> handlers = new ArrayList<>();

        try (StateWriter state =
                        StateWriter.open(
                                new MemoryStorageProvider().openState(TestStorage.env(null)));
                PeerManager _ =
                        peerManager(
                                state,
                                restored,
                                handler -> {
                                    handlers.add(handler);
                                    return new RecordingTransport();
                                })) {
            handlers.getFirst().onRejected(2, RejectionReason.REMOVED, "removed");
            assertEquals(!restored, shutdown.isRemoved());
        }
    }

    @Test
    void oldestUnknownPeersAreDropped() {
        List<PeerHandler> handlers = new ArrayList<>();
        RecordingTransport transport = new RecordingTransport();
        List<String> urls = List.of("http://member:2");
        try (StateWriter state =
                        StateWriter.open(
                                new MemoryStorageProvider().openState(TestStorage.env(null)));
                PeerManager peerManager =
                        peerManager(
                                state,
                                false,
                                handler -> {
                                    handlers.add(handler);
                                    return transport;
                                })) {
            peerManager.updatePeers(List.of(SELF, new Member(2, "b", urls, List.of(), false)));

            for (long id = 2; id <= 40; id++) {
                assertEquals(Optional.empty(), handlers.getFirst().admit(new Peer(id, urls)));
            }

            assertEquals(
                    LongStream.concat(LongStream.of(2), LongStream.rangeClosed(25, 40))
                            .boxed()
                            .toList(),
                    transport.dialedPeers.stream().map(Peer::memberId).toList());
        }
    }

    /** Member 1 has run with member 2, whose ID also connects from another URL (ADR 51). */
    @Nested
    final class AnotherUrl {
        private static final Peer ORIGINAL = new Peer(2, List.of("http://member:2"));
        private static final Peer OTHER = new Peer(2, List.of("http://other:2"));

        private final StateWriter state =
                StateWriter.open(new MemoryStorageProvider().openState(TestStorage.env(null)));
        private final RecordingTransport transport = new RecordingTransport();
        private PeerManager manager;
        private PeerHandler handler;

        @BeforeEach
        void start() {
            manager =
                    peerManager(
                            state,
                            false,
                            opened -> {
                                handler = opened;
                                return transport;
                            });
            state.apply(new Command.MemberAdd(SELF), new LogPosition(1, 2));
            state.apply(new Command.MemberAdd(member(ORIGINAL)), new LogPosition(2, 2));
            manager.updatePeers(state.membership().members());
        }

        @AfterEach
        void stop() {
            manager.close();
            state.close();
        }

        @Test
        void isRefusedOnlyWhileTheOriginalIsConnected() {
            transport.connected = true;
            handler.admit(ORIGINAL);
            tick();
            try (var log = new CapturedLog("io.quorate.engine.node")) {
                assertEquals(Optional.of(RejectionReason.MEMBER_ID_MISMATCH), handler.admit(OTHER));
                String message =
                        "refused a member at another peer URL; stop it if it is a copy, or update its peer URL if it has moved";
                assertEquals(ORIGINAL.urls(), log.field(message, "remote-peer-urls"));
                assertEquals(OTHER.urls(), log.field(message, "refused-peer-urls"));
            }

            // The member restarts between two ticks, at the same address but with another flag.
            transport.connected = false;
            handler.onUnreachable(2);
            transport.connected = true;
            assertEquals(Optional.empty(), handler.admit(OTHER));
        }

        @Test
        void isDialedUntilTheOriginalReturns() {
            handler.admit(OTHER);
            tick();
            assertTrue(transport.dialedPeers.getLast().urls().containsAll(OTHER.urls()));

            transport.connected = true;
            assertEquals(Optional.empty(), handler.admit(ORIGINAL));
            assertEquals(List.of(ORIGINAL), transport.dialedPeers);
        }

        @Test
        void cannotReportARemoval() {
            handler.admit(OTHER);
            tick();
            // A transport may have several dials in progress.
            handler.onRejected(2, RejectionReason.REMOVED, "removed");
            handler.onRejected(2, RejectionReason.REMOVED, "removed");
            assertFalse(shutdown.isRemoved());

            tick();
            assertEquals(ORIGINAL, transport.dialedPeers.getLast());
            handler.onRejected(2, RejectionReason.REMOVED, "removed");
            assertTrue(shutdown.isRemoved());
        }

        @Test
        void cannotReportARemovalThroughANewMember() {
            handler.admit(new Peer(3, OTHER.urls()));
            handler.onRejected(3, RejectionReason.REMOVED, "removed");
            assertFalse(shutdown.isRemoved());
        }

        @Test
        void isNotTakenFromAListThatPrecedesThisMember() {
            manager.updatePeers(List.of(member(OTHER)));
            assertEquals(List.of(ORIGINAL), transport.dialedPeers);
        }

        private void tick() {
            for (int i = 0; i < 50; i++) manager.tick();
        }

        private static Member member(Peer peer) {
            return new Member(peer.memberId(), "b", peer.urls(), List.of(), false);
        }
    }

    /** Returns the manager of member 1, which reports to {@link #events} and {@link #shutdown}. */
    private PeerManager peerManager(
            StateWriter state, boolean restored, Function<PeerHandler, Transport> opener) {
        var snapshots =
                new SnapshotTransfers(
                        1,
                        SnapshotFormat.NATIVE,
                        state::beginInstall,
                        events::add,
                        shutdown::fail,
                        new DiskSpaceMonitor(1),
                        () -> false,
                        new NodeMetrics(new MetricRegistry()).snapshots,
                        () -> 0);
        var gate = new ProtocolGate(state, new ProtocolNegotiator(1, 3, 10, state));
        IdentityGate identities = identityGate(state, restored);
        return new PeerManager(
                state,
                events::add,
                shutdown,
                gate,
                identities,
                new TimelineGate(
                        TestMember.STANDALONE, identities, state, NodeRuntime.system(), () -> {}),
                new PeerRoles(MemberRole.DEFAULT, () -> ConfState.EMPTY),
                (_, call) -> calls.add(call),
                snapshots,
                new AppendStatistics(() -> 0),
                opener);
    }

    /** Returns the gate of member 1 on a new data directory. */
    private static IdentityGate identityGate(StateWriter state, boolean restored) {
        try (RaftLog log = TestCluster.openLog(new MemoryStorageProvider(), null)) {
            log.initialize(new LogIdentity(7, 1));
            if (restored) log.append(List.of(), new HardState(1, 0, 0)).join();
            return new IdentityGate(
                    TestMember.CONFIG, TestMember.STANDALONE, log, state, NodeRuntime.system());
        }
    }

    private static byte[] withIdentity(byte[] message, ByteString identity) {
        return RaftMessageCodec.encode(
                new Envelope(
                        RaftMessageCodec.decodeEnvelope(message).message(),
                        identity,
                        Envelope.NO_TIMELINE));
    }

    private static byte[] encode(MessageType type) {
        return RaftMessageCodec.encode(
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
                        List.of()));
    }

    /** Records the peers that are registered for dialing. */
    private static final class RecordingTransport implements Transport {
        final List<Peer> dialedPeers = new CopyOnWriteArrayList<>();
        boolean connected;

        @Override
        public void putPeer(Peer peer) {
            dialedPeers.add(peer);
        }

        @Override
        public void removePeer(long memberId) {
            dialedPeers.removeIf(peer -> peer.memberId() == memberId);
        }

        @Override
        public void send(long to, byte[] message) {}

        @Override
        public CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body) {
            throw new AssertionError("unexpected snapshot");
        }

        @Override
        public OptionalLong connectedSince(long memberId) {
            return connected ? OptionalLong.of(0) : OptionalLong.empty();
        }

        @Override
        public List<InetSocketAddress> addresses() {
            return List.of();
        }

        @Override
        public void close() {}
    }
}
