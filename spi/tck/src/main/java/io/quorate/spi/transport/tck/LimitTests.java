package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestNetwork.randomBytes;
import static io.quorate.spi.transport.tck.TestSockets.isEchoed;
import static io.quorate.spi.transport.tck.TestSockets.url;
import static io.quorate.spi.transport.tck.TransportAssertions.TIMEOUT_SECONDS;
import static io.quorate.spi.transport.tck.TransportAssertions.await;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitNext;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitTrue;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.observeFor;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.tck.TestPeer.Options;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests that a slow or excessive peer can neither block a member nor exhaust its memory. */
@ExtendWith(TestNetwork.Resolver.class)
interface LimitTests {
    int CHUNK_BYTES = 256 << 10;

    /** How many chunks a test offers: 60 MiB, which fit into a queue of the default size. */
    int OFFERED_CHUNKS = 240;

    /** How many chunks the socket buffers and flow-control windows may hold: 40 MiB. */
    int BUFFERED_CHUNKS = 160;

    @Test
    default void sendNeverBlocks(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1).withSmallLimits());
        TestPeer b = network.openPatientPeer(Options.of(2));
        FaultyLink link = network.connectThroughLink(a, b);
        link.stall();
        // This peer stalls during the handshake.
        a.transport.putPeer(new Peer(3, List.of(url(link.address()))));
        var progress = new AtomicInteger();
        byte[] chunk = randomBytes(CHUNK_BYTES);
        var sender =
                CompletableFuture.runAsync(
                        () -> {
                            while (progress.incrementAndGet() < OFFERED_CHUNKS) {
                                a.transport.send(2, chunk);
                                a.transport.sendAll(2, List.of(chunk));
                                a.transport.send(3, chunk);
                            }
                        },
                        Thread.ofPlatform().daemon()::start);
        // Counts observations instead of time, so that a pause of the JVM is not a failure.
        int unchanged = 0;
        while (!sender.isDone()) {
            int before = progress.get();
            observeFor(10);
            if (progress.get() == before) unchanged++;
            assertTrue(unchanged < 150, "send blocks while a peer is stalled");
        }
        sender.join();
    }

    @Test
    default void sendQueueIsLimitedByEnvironment(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1).withSmallLimits());
        TestPeer b = network.openPatientPeer(Options.of(2));
        FaultyLink link = network.connectThroughLink(a, b);
        link.stall();
        a.unreachableIds.clear();
        AtomicInteger delivered = offerChunks(a, b);
        link.resume();
        sendUntilDelivered(a, b, encode(1));
        assertTrue(delivered.get() <= BUFFERED_CHUNKS, "the queue exceeds sendQueueBytes");
        assertEquals(2, awaitNext(a.unreachableIds));
    }

    @Test
    default void removePeerDiscardsQueue(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        FaultyLink link = network.connectThroughLink(a, b);
        link.stall();
        AtomicInteger delivered = offerChunks(a, b);
        a.transport.removePeer(2);
        link.resume();
        a.transport.putPeer(b.asPeerAt(link.address()));
        sendUntilDelivered(a, b, encode(1));
        assertTrue(delivered.get() <= BUFFERED_CHUNKS, "the queue must be discarded");
    }

    /** Sends more than the network can buffer, and returns the running count of deliveries. */
    private static AtomicInteger offerChunks(TestPeer from, TestPeer to) {
        var delivered = new AtomicInteger();
        to.messageObserver =
                to.messageObserver.andThen(message -> {
                    if (message.length == CHUNK_BYTES) delivered.incrementAndGet();
                });
        byte[] chunk = randomBytes(CHUNK_BYTES);
        for (int i = 0; i < OFFERED_CHUNKS; i++) {
            from.transport.send(to.id, chunk);
            // Lets the transport move the chunk to any buffer behind its queue.
            observeFor(1);
        }
        return delivered;
    }

    @Test
    default void blockedHandlerAppliesBackpressure(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1).withSmallLimits());
        TestPeer b = network.openPatientPeer(Options.of(2).withSmallLimits());
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(0));
        CountDownLatch unblock = network.newLatch();
        b.messageObserver = message -> await(unblock);
        AtomicInteger delivered = offerChunks(a, b);
        offerChunks(a, b);
        unblock.countDown();
        sendUntilDelivered(a, b, encode(1));
        assertTrue(
                delivered.get() <= BUFFERED_CHUNKS,
                "received messages are buffered without a limit");
    }

    @Test
    default void blockedSnapshotReceiverHoldsBackSnapshotButNotMessages(TestNetwork network)
            throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1).withSmallLimits());
        TestPeer b = network.openPatientPeer(Options.of(2).withSmallLimits());
        a.transport.putPeer(b.asPeer());
        CountDownLatch receiving = network.newLatch();
        CountDownLatch unblock = network.newLatch();
        b.setSnapshotReader(in -> {
            receiving.countDown();
            await(unblock);
            return encode(in.transferTo(OutputStream.nullOutputStream()));
        });
        var written = new AtomicInteger();
        byte[] chunk = randomBytes(CHUNK_BYTES);
        var body =
                new TestSnapshotBody(out -> {
                    while (unblock.getCount() > 0 && written.get() < OFFERED_CHUNKS) {
                        out.write(chunk);
                        written.incrementAndGet();
                    }
                });
        var transfer = a.transport.sendSnapshot(2, new byte[0], body);
        await(receiving);
        int before;
        do {
            before = written.get();
            observeFor(100);
        } while (written.get() != before);
        assertTrue(before <= BUFFERED_CHUNKS, "the snapshot is buffered without a limit");
        sendUntilDelivered(a, b, encode(1));
        unblock.countDown();
        transfer.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertArrayEquals(
                encode((long) written.get() * CHUNK_BYTES), awaitNext(b.snapshots).body());
    }

    @Test
    default void messageAboveReceiveLimitIsRejected(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(Options.of(2).withSmallLimits());
        var largest = new AtomicInteger();
        b.messageObserver = message -> largest.accumulateAndGet(message.length, Math::max);
        a.transport.putPeer(b.asPeer());
        // Together these exceed the limit, so a delivered message must stop counting toward it.
        for (int i = 0; i < 6; i++) sendUntilDelivered(a, b, randomBytes(CHUNK_BYTES + i));
        // Zeros, because the limit also applies after decompression.
        a.transport.send(2, new byte[TestPeer.SMALL_LIMIT_BYTES + 1]);
        observeFor(100);
        sendUntilDelivered(a, b, randomBytes(CHUNK_BYTES - 1));
        assertTrue(
                largest.get() <= TestPeer.SMALL_LIMIT_BYTES, "a message exceeds maxReceiveBytes");
    }

    @Test
    @Tag("ci")
    default void receiveLimitIsSharedByConnections(TestNetwork network) throws Exception {
        TestPeer b = network.openPatientPeer(Options.of(2).withSmallLimits());
        List<TestPeer> senders =
                List.of(
                        network.openPatientPeer(Options.of(1)),
                        network.openPatientPeer(Options.of(3)));
        for (TestPeer sender : senders) {
            sender.transport.putPeer(b.asPeer());
            sendUntilDelivered(sender, b, encode(sender.id));
        }
        byte[] large = randomBytes(TestPeer.SMALL_LIMIT_BYTES * 3 / 4);
        var held = new AtomicInteger();
        CountDownLatch unblock = network.newLatch();
        b.messageObserver =
                message -> {
                    if (message.length != large.length) return;
                    held.incrementAndGet();
                    await(unblock);
                };
        awaitTrue(
                () -> {
                    senders.forEach(sender -> sender.transport.send(2, large));
                    observeFor(500);
                    return held.get() > 0;
                },
                "a message within maxReceiveBytes must arrive");
        assertEquals(1, held.get(), "the messages of two peers together exceed maxReceiveBytes");
        unblock.countDown();
        for (TestPeer sender : senders) {
            sendUntilDelivered(sender, b, randomBytes(large.length + (int) sender.id));
        }
    }

    /** A transport may refuse new connections, leave them in the backlog, or evict old ones. */
    @Test
    default void inboundConnectionsAreLimited(TestNetwork network) throws Exception {
        TestPeer b =
                network.openPatientPeer(Options.of(2).withSmallLimits().with(TestSockets::echo));
        List<Socket> served = new ArrayList<>();
        for (int i = 0; i < TestPeer.SMALL_LIMIT_CONNECTIONS + 2; i++) {
            Socket socket = network.openSocket(b);
            if (isEchoed(socket, 1)) served.add(socket);
        }
        served.removeIf(socket -> !isEchoed(socket, 1));
        assertTrue(
                served.size() <= TestPeer.SMALL_LIMIT_CONNECTIONS,
                served.size() + " connections exceed maxInboundConnections");
    }

    @Test
    @Tag("nightly")
    default void peersCountTowardConnectionLimit(TestNetwork network) throws Exception {
        TestPeer b = network.openPatientPeer(Options.of(2).withSmallLimits());
        FaultyLink link = network.openLink(b);
        for (int i = 0; i < TestPeer.SMALL_LIMIT_CONNECTIONS + 4; i++) {
            TestPeer sender = network.openPatientPeer(Options.of(10L + i));
            sender.transport.putPeer(b.asPeerAt(link.address()));
            if (i == 0) sendUntilDelivered(sender, b, encode(0));
            sender.transport.send(2, encode(1));
        }
        observeFor(2000);
        // A connection that is being rejected or evicted counts briefly.
        awaitTrue(
                () -> link.servedConnections() <= TestPeer.SMALL_LIMIT_CONNECTIONS,
                "the connections of peers exceed maxInboundConnections");
    }

    @Test
    @Tag("nightly")
    default void handshakesCountTowardConnectionLimit(TestNetwork network) throws Exception {
        TestPeer b =
                network.openPatientPeer(Options.of(2).withSmallLimits().with(TestSockets::echo));
        List<Socket> handshakes = startHandshakes(network, b, (byte) 'G');
        assertLimited(handshakes, network.openSocket(b));
    }

    @Test
    @Tag("nightly")
    default void tlsHandshakesCountTowardConnectionLimit(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        var tls = new ReloadableTls();
        TestPeer b =
                network.openPatientPeer(
                        Options.of(2).withSmallLimits().with(tls).with(TestSockets::echo));
        byte handshakeRecord = 22;
        List<Socket> handshakes = startHandshakes(network, b, handshakeRecord);
        assertLimited(
                handshakes,
                tls.client()
                        .getSocketFactory()
                        .createSocket(
                                network.openSocket(b), "localhost", b.address().getPort(), true));
    }

    /** Opens more connections than the limit, and sends one byte on each. */
    private static List<Socket> startHandshakes(TestNetwork network, TestPeer to, byte first)
            throws IOException {
        List<Socket> sockets = new ArrayList<>();
        for (int i = 0; i < TestPeer.SMALL_LIMIT_CONNECTIONS + 4; i++) {
            sockets.add(network.openSocket(to));
            try {
                TestSockets.write(sockets.getLast(), new byte[] {first});
            } catch (IOException e) {
                // The transport has already refused it.
                sockets.removeLast();
            }
        }
        return sockets;
    }

    /**
     * If a later connection is served, the handshakes have left the backlog, so some must be
     * closed.
     */
    private static void assertLimited(List<Socket> handshakes, Socket later) throws IOException {
        if (!isEchoed(later, 2)) return;
        observeFor(200);
        int open = 0;
        for (Socket socket : handshakes) {
            socket.setSoTimeout(10);
            if (!TestSockets.isClosedByPeer(socket)) open++;
        }
        assertTrue(
                open <= TestPeer.SMALL_LIMIT_CONNECTIONS,
                open + " unfinished handshakes exceed maxInboundConnections");
    }

    @Test
    default void closedConnectionsDoNotCountTowardLimit(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(Options.of(2).withSmallLimits().with(TestSockets::echo));
        FaultyLink link = network.connectThroughLink(a, b);
        for (int i = 1; i <= TestPeer.SMALL_LIMIT_CONNECTIONS + 1; i++) {
            network.openSocket(b).close();
            try (Socket http = network.openSocket(b)) {
                isEchoed(http, 1);
            }
            link.dropConnections();
            observeFor(10);
            sendUntilDelivered(a, b, encode(i));
        }
        TestPeer c = network.openPeer(3);
        c.transport.putPeer(b.asPeer());
        sendUntilDelivered(c, b, encode(-1));
    }
}
