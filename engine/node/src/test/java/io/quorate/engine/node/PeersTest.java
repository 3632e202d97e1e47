package io.quorate.engine.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.engine.raft.Message;
import io.quorate.engine.raft.MessageType;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.Identity;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Refusal;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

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

@Timeout(60)
final class PeersTest {
    /** Members that start together call each other while one is still being made. */
    @Test
    void callersBeforeTheTransportIsThereAreCalledBackAllTheSame() throws Exception {
        Peer caller = new Peer(2, List.of("http://member:2"));
        CompletableFuture<Optional<Refusal>> admitted = new CompletableFuture<>();
        Recorded transport = new Recorded();
        try (StateMachine state =
                StateMachine.open(new MemoryStorageProvider().openState(TestStorage.env(null)))) {
            Peers peers =
                    new Peers(
                            new Identity(7, 1),
                            List.of("http://member:1"),
                            state,
                            event -> {},
                            () -> {},
                            new DiskSpace(1, List::of, alarm -> null, () -> {}),
                            new NodeMetrics(new MetricRegistry()).snapshots,
                            () -> 0,
                            (clusterId, self, handler) -> {
                                Thread calling =
                                        Thread.ofPlatform()
                                                .start(() -> {
                                                    try {
                                                        admitted.complete(handler.admit(caller));
                                                    } catch (RuntimeException e) {
                                                        admitted.completeExceptionally(e);
                                                    }
                                                });
                                while (calling.getState() != Thread.State.BLOCKED
                                        && calling.isAlive()) {
                                    Thread.onSpinWait();
                                }
                                return transport;
                            });
            assertEquals(Optional.empty(), admitted.get(30, TimeUnit.SECONDS));
            peers.keep(List.of(new Member(2, "b", List.of("http://member:2"), List.of(), false)));
            assertEquals(List.of(caller), transport.dialled);
            peers.close();
        }
    }

    @Test
    void invalidMessagesDoNotReachRaft() throws Exception {
        List<Event> events = new ArrayList<>();
        List<PeerHandler> handlers = new ArrayList<>();
        try (StateMachine state =
                        StateMachine.open(
                                new MemoryStorageProvider().openState(TestStorage.env(null)));
                Peers _ =
                        new Peers(
                                new Identity(7, 1),
                                List.of("http://member:1"),
                                state,
                                events::add,
                                () -> {},
                                new DiskSpace(1, List::of, alarm -> null, () -> {}),
                                new NodeMetrics(new MetricRegistry()).snapshots,
                                () -> 0,
                                (clusterId, self, handler) -> {
                                    handlers.add(handler);
                                    return new Recorded();
                                })) {
            PeerHandler handler = handlers.getFirst();
            byte[] heartbeat = encode(MessageType.HEARTBEAT);
            handler.received(2, encode(MessageType.BEAT));
            handler.received(2, encode(MessageType.SNAP));
            assertThrows(
                    IOException.class,
                    () -> handler.takeSnapshot(2, heartbeat, InputStream.nullInputStream()));
            assertEquals(List.of(), events);
            handler.received(2, heartbeat);
            assertEquals(1, events.size());
        }
    }

    private static byte[] encode(MessageType type) {
        return MessageCodec.encode(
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

    /** Knows whom it was told to dial. */
    private static final class Recorded implements Transport {
        final List<Peer> dialled = new CopyOnWriteArrayList<>();

        @Override
        public void put(Peer peer) {
            dialled.add(peer);
        }

        @Override
        public void remove(long memberId) {}

        @Override
        public void send(long to, byte[] message) {}

        @Override
        public CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body) {
            throw new AssertionError("nothing is to be sent");
        }

        @Override
        public OptionalLong connectedSince(long memberId) {
            return OptionalLong.empty();
        }

        @Override
        public List<InetSocketAddress> addresses() {
            return List.of();
        }

        @Override
        public void close() {}
    }
}
