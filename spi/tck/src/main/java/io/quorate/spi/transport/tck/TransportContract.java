package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestSockets.isClosedByPeer;
import static io.quorate.spi.transport.tck.TestSockets.reservePort;
import static io.quorate.spi.transport.tck.TestSockets.respondWithBadRequest;
import static io.quorate.spi.transport.tck.TestSockets.url;
import static io.quorate.spi.transport.tck.TestSockets.write;
import static io.quorate.spi.transport.tck.TransportAssertions.TIMEOUT_SECONDS;
import static io.quorate.spi.transport.tck.TransportAssertions.assertMessageContains;
import static io.quorate.spi.transport.tck.TransportAssertions.assertSnapshotFails;
import static io.quorate.spi.transport.tck.TransportAssertions.await;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitNext;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitTrue;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.exchangeMessages;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.tck.TestPeer.Options;
import io.quorate.spi.transport.tck.TestPeer.ReceivedPayload;
import io.quorate.spi.transport.tck.TestPeer.Rejection;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The TCK for {@link io.quorate.spi.transport.Transport}: one test per clause of its contract. A
 * plugin's test class extends this class. Peers connect over TCP on the loopback interface;
 * override {@link #usesTcp()} for other kinds of network.
 */
@Timeout(120)
@DisplayNameGeneration(DisplayNameGenerator.Standard.class)
public abstract class TransportContract {
    /** Invalid URLs that a member list may contain. */
    private static final List<String> INVALID_URLS =
            List.of("", "127.0.0.1:9", "http://", "http://a b:1", "http://a:65536", "ftp://a:1");

    private final List<AutoCloseable> resources = new ArrayList<>();

    /** Returns the plugin under test. */
    protected abstract TransportProvider provider();

    /**
     * Returns settings that make the transport time out after about two seconds. Longer timeouts
     * slow the tests down; much shorter ones disconnect members that are merely slow.
     */
    protected abstract Map<String, String> shortTimeoutSettings();

    /** Returns settings that limit the send queue of each peer to 1 MiB. */
    protected abstract Map<String, String> smallQueueSettings();

    /** Returns whether peers connect over TCP to the addresses in their URLs. */
    protected boolean usesTcp() {
        return true;
    }

    /**
     * Returns whether peers can have {@code https} URLs. A transport without TLS support must
     * reject them.
     */
    protected boolean supportsTls() {
        return true;
    }

    /**
     * Returns whether the transport detects, without TLS, corruption that the TCP checksum misses.
     * A transport that implements an existing protocol without checksums cannot, and must document
     * this limitation.
     */
    protected boolean hasChecksums() {
        return true;
    }

    /**
     * Returns whether the transport calls {@link
     * io.quorate.spi.transport.TransportHandler#onPeerDown}, which is optional.
     */
    protected boolean reportsPeerDown() {
        return false;
    }

    /**
     * Returns whether two members can exchange messages if only one can dial the other, as in etcd.
     * This is optional, but lets a restarted member take part while DNS caches hold its old
     * address.
     */
    protected boolean needsOnlyOneDialer() {
        return false;
    }

    @AfterEach
    final void closeAll() throws Exception {
        for (AutoCloseable closeable : resources.reversed()) closeable.close();
    }

    @Test
    void messagesOfAllSizesArriveIntact() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        a.transport.putPeer(b.asPeer());
        for (int size : new int[] {0, 1, 100, 65_535, 65_536, 1 << 20, 8 << 20}) {
            byte[] message = randomBytes(size);
            ReceivedPayload received = sendUntilDelivered(a, b, message);
            assertEquals(1, received.from());
            assertArrayEquals(message, received.body());
        }
        awaitTrue(() -> a.sentBytes.get() >= 8 << 20, "sent bytes must be counted");
        awaitTrue(() -> b.receivedBytes.get() >= 8 << 20, "received bytes must be counted");
    }

    @Test
    void messagesFlowInBothDirections() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        a.transport.putPeer(b.asPeer());
        b.transport.putPeer(a.asPeer());
        sendUntilDelivered(a, b, new byte[] {1});
        sendUntilDelivered(b, a, new byte[] {2});
        awaitTrue(() -> a.transport.connectedSince(2).isPresent(), "a must be connected");
        awaitTrue(() -> b.transport.connectedSince(1).isPresent(), "b must be connected");
    }

    @Test
    void messagesFlowInBothDirectionsIfOneAddressIsRefused() throws Exception {
        assumeTrue(needsOnlyOneDialer());
        assertOneDialerSuffices(openPeer(1), openPeer(2), unboundAddress());
    }

    @Test
    void messagesFlowInBothDirectionsIfOneAddressDoesNotRespond() throws Exception {
        assumeTrue(needsOnlyOneDialer());
        TestPeer b = openPeer(2);
        FaultyLink oldAddress = openLink(b);
        oldAddress.stall();
        assertOneDialerSuffices(openPeer(1), b, oldAddress.address());
    }

    @Test
    void messagesFlowInBothDirectionsOverTlsIfOneAddressBelongsToAnotherMember(
            @TempDir Path directory) throws Exception {
        assumeTrue(needsOnlyOneDialer() && supportsTls());
        TestKeyPair keyPair = TestKeyPair.generate(directory, "all");
        var tls = keyPair.createTlsConfig(true, keyPair);
        assertOneDialerSuffices(
                openPeer(Options.of(1).with(tls)),
                openPeer(Options.of(2).with(tls)),
                openPeer(Options.of(3).with(tls)).address());
    }

    private static void assertOneDialerSuffices(
            TestPeer a, TestPeer b, InetSocketAddress oldAddress) throws InterruptedException {
        a.transport.putPeer(b.asPeerAt(oldAddress));
        b.transport.putPeer(a.asPeer());
        exchangeMessages(a, b);
        sendUntilDelivered(a, b, randomBytes(4 << 20));
        sendUntilDelivered(b, a, randomBytes(4 << 20));
        // A follower holds back its requests while it is not connected to the leader.
        awaitTrue(() -> a.transport.connectedSince(2).isPresent(), "a must be connected");
        awaitTrue(() -> b.transport.connectedSince(1).isPresent(), "b must be connected");
    }

    @Test
    void eitherMemberCanBeTheOnlyDialer() throws Exception {
        assumeTrue(needsOnlyOneDialer());
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        FaultyLink linkToA = openLink(a);
        FaultyLink linkToB = openLink(b);
        a.transport.putPeer(b.asPeerAt(linkToB.address()));
        b.transport.putPeer(a.asPeerAt(linkToA.address()));
        for (FaultyLink link : List.of(linkToA, linkToB, linkToA, linkToB)) {
            link.down();
            exchangeMessages(a, b);
            link.up();
        }
    }

    @Test
    void stoppedPeerThatCouldNotDialIsReportedDown() throws Exception {
        assumeTrue(needsOnlyOneDialer() && reportsPeerDown());
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        a.transport.putPeer(b.asPeer());
        b.transport.putPeer(a.asPeerAt(unboundAddress()));
        exchangeMessages(a, b);
        b.close();
        assertEquals(2, awaitNext(a.downIds));
    }

    @Test
    void onlySentMessagesAreDelivered() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(-1));
        Set<Long> receivedNumbers = new HashSet<>();
        for (long i = 0; i < 20_000; i++) {
            a.transport.send(2, encode(i));
            // Drains periodically. The final message is resent below, because any single message
            // may be lost.
            if (i % 1000 == 0) drainReceivedNumbers(b, receivedNumbers);
        }
        while (!receivedNumbers.contains(20_000L)) {
            a.transport.send(2, encode(20_000));
            ReceivedPayload next = b.messages.poll(10, TimeUnit.MILLISECONDS);
            if (next != null) receivedNumbers.add(ByteBuffer.wrap(next.body()).getLong());
            drainReceivedNumbers(b, receivedNumbers);
        }
        receivedNumbers.remove(-1L);
        assertTrue(
                receivedNumbers.stream().allMatch(n -> n >= 0 && n <= 20_000),
                "received a message that was never sent");
    }

    @Test
    void sendToUnknownPeerIsIgnored() {
        TestPeer a = openPeer(1);
        a.transport.send(99, new byte[10]);
        assertTrue(a.transport.connectedSince(99).isEmpty());
    }

    @Test
    void deliveryStartsOncePeerIsListening() throws Exception {
        TestPeer a = openPeer(1);
        Socket reservation = reservePort();
        resources.add(reservation);
        var address = (InetSocketAddress) reservation.getLocalSocketAddress();
        a.transport.putPeer(new Peer(2, List.of(url(address))));
        a.transport.send(2, new byte[] {1});
        assertEquals(2, awaitNext(a.unreachableIds));
        TestPeer b = openPeer(2);
        reservation.close();
        FaultyLink link = openLinkAt(address, b);
        assertNotNull(link);
        sendUntilDelivered(a, b, new byte[] {2});
    }

    @Test
    void reconnectsAfterConnectionIsDropped() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        FaultyLink link = openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        for (int i = 0; i < 5; i++) {
            sendUntilDelivered(a, b, encode(i));
            link.dropConnections();
            assertEquals(2, awaitNext(a.unreachableIds));
        }
        sendUntilDelivered(a, b, encode(5));
    }

    @Test
    void reconnectsAfterLongOutage() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        FaultyLink link = openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        sendUntilDelivered(a, b, encode(1));
        link.down();
        for (int i = 0; i < 3; i++) assertEquals(2, awaitNext(a.unreachableIds));
        assertTrue(a.transport.connectedSince(2).isEmpty());
        link.up();
        sendUntilDelivered(a, b, encode(2));
        awaitTrue(() -> a.transport.connectedSince(2).isPresent(), "a must be connected");
    }

    @Test
    void stoppedPeerIsReportedDown() throws Exception {
        assumeTrue(reportsPeerDown());
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        a.transport.putPeer(b.asPeer());
        b.transport.putPeer(a.asPeer());
        exchangeMessages(a, b);
        b.close();
        assertEquals(2, awaitNext(a.downIds));
    }

    @Test
    void peerThatAcceptsConnectionsIsNotReportedDown() throws Exception {
        assumeTrue(reportsPeerDown());
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        FaultyLink linkToA = openLink(a);
        FaultyLink linkToB = openLink(b);
        a.transport.putPeer(b.asPeerAt(linkToB.address()));
        b.transport.putPeer(a.asPeerAt(linkToA.address()));
        for (int i = 0; i < 3; i++) {
            exchangeMessages(a, b);
            linkToA.dropConnections();
            linkToB.dropConnections();
        }
        exchangeMessages(a, b);
        assertNull(a.downIds.poll());
        assertNull(b.downIds.poll());
    }

    @Test
    void peerWhoseMessagesArriveIsNotReportedDown() throws Exception {
        assumeTrue(reportsPeerDown());
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        FaultyLink linkToB = openLink(b);
        b.transport.putPeer(a.asPeer());
        sendUntilDelivered(b, a, encode(0)); // So that b has dialed a.
        a.transport.putPeer(b.asPeerAt(linkToB.address()));
        exchangeMessages(a, b);
        while (b.roundTrips.get() == 0) exchangeMessages(a, b);
        linkToB.close();
        a.unreachableIds.clear();
        for (int i = 0; i < 3; i++) {
            if (needsOnlyOneDialer()) exchangeMessages(a, b);
            else assertEquals(2, awaitNext(a.unreachableIds));
        }
        sendUntilDelivered(b, a, encode(1));
        assertNull(a.downIds.poll());
    }

    @Test
    void stalledPeerIsIsolatedAndItsQueueIsBounded() throws Exception {
        TestPeer a = openPeer(Options.of(1), smallQueueSettings());
        TestPeer stalledPeer = openPeer(2);
        TestPeer healthyPeer = openPeer(3);
        FaultyLink link = openLink(stalledPeer);
        a.transport.putPeer(stalledPeer.asPeerAt(link.address()));
        a.transport.putPeer(healthyPeer.asPeer());
        sendUntilDelivered(a, stalledPeer, encode(1));
        sendUntilDelivered(a, healthyPeer, encode(1));
        link.stall();
        // Sends 16 GiB in total, as one shared array so that the heap is not exhausted. An
        // unbounded queue would hold all one million messages.
        byte[] message = new byte[16 << 10];
        for (int i = 0; i < 1_000_000; i++) a.transport.send(2, message);
        assertEquals(2, awaitNext(a.unreachableIds));
        assertTrue(
                a.sendFailures.get() > 900_000,
                "the send queue is not bounded; dropped messages: " + a.sendFailures.get());
        sendUntilDelivered(a, healthyPeer, encode(2));
        link.resume();
        sendUntilDelivered(a, stalledPeer, encode(7));
    }

    @Test
    void batchedMessagesToStalledPeerAreNeverTruncated() throws Exception {
        assertBatchesToStalledPeerAreNotTruncated(Options.of(1), Options.of(2));
    }

    @Test
    void batchedMessagesToStalledTlsPeerAreNeverTruncated(@TempDir Path directory)
            throws Exception {
        assumeTrue(supportsTls());
        TestKeyPair keyPair = TestKeyPair.generate(directory, "all");
        assertBatchesToStalledPeerAreNotTruncated(
                Options.of(1).with(keyPair.createTlsConfig(true, keyPair)),
                Options.of(2).with(keyPair.createTlsConfig(true, keyPair)));
    }

    private void assertBatchesToStalledPeerAreNotTruncated(
            Options senderOptions, Options receiverOptions) throws Exception {
        TestPeer a = openPeer(senderOptions, smallQueueSettings());
        TestPeer b = openPeer(receiverOptions, smallQueueSettings());
        FaultyLink link = openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        byte[] message = randomBytes(5_001);
        sendUntilDelivered(a, b, message);
        link.stall();
        // Overfills the socket buffers, so that a write stalls in the middle of a message.
        while (a.sendFailures.get() == 0) a.transport.sendAll(2, List.of(message, message));
        link.resume();
        while (true) {
            a.transport.sendAll(2, List.of(encode(1)));
            ReceivedPayload next = b.messages.poll(10, TimeUnit.MILLISECONDS);
            if (next == null) continue;
            if (next.body().length == Long.BYTES) break;
            assertArrayEquals(message, next.body());
        }
    }

    @Test
    void stalledConnectionTimesOutAndReconnects() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        FaultyLink link = openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        sendUntilDelivered(a, b, encode(1));
        link.stall();
        a.transport.send(2, encode(2));
        assertEquals(2, awaitNext(a.unreachableIds));
        // Drops the stalled connections; new ones are healthy.
        link.dropConnections();
        link.resume();
        sendUntilDelivered(a, b, encode(3));
    }

    @Test
    void corruptedMessagesAreNeverDelivered() throws Exception {
        assumeTrue(usesTcp() && hasChecksums());
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        FaultyLink link = openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        byte[] message = randomBytes(100_000);
        sendUntilDelivered(a, b, message);
        link.setCorrupting(true);
        do {
            a.transport.send(2, message);
        } while (a.unreachableIds.poll(20, TimeUnit.MILLISECONDS) == null);
        link.setCorrupting(false);
        sendUntilDelivered(a, b, message);
        for (ReceivedPayload received : b.messages) assertArrayEquals(message, received.body());
    }

    @Test
    @Tag("EX-08")
    void clusterIdMismatchIsRejectedOnBothSides() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer otherClusterPeer = openPeer(Options.of(2).withClusterId(0xc2));
        a.transport.putPeer(otherClusterPeer.asPeer());
        Rejection localRejection = awaitNext(a.rejections);
        Rejection remoteRejection = awaitNext(otherClusterPeer.rejections);
        assertEquals(RejectionReason.CLUSTER_ID_MISMATCH, localRejection.reason());
        assertEquals(RejectionReason.CLUSTER_ID_MISMATCH, remoteRejection.reason());
        assertEquals(2, localRejection.memberId());
        assertEquals(1, remoteRejection.memberId());
        assertTrue(localRejection.explanation().contains("c1"), localRejection.explanation());
        assertTrue(localRejection.explanation().contains("c2"), localRejection.explanation());
        a.transport.send(2, encode(1));
        assertTrue(a.transport.connectedSince(2).isEmpty());
        assertTrue(otherClusterPeer.messages.isEmpty());
    }

    @Test
    void memberIdMismatchIsRejected() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        a.transport.putPeer(new Peer(7, b.asPeer().urls()));
        assertEquals(RejectionReason.MEMBER_ID_MISMATCH, awaitNext(a.rejections).reason());
        assertEquals(RejectionReason.MEMBER_ID_MISMATCH, awaitNext(b.rejections).reason());
    }

    @Test
    void differentMajorVersionIsRejected() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer newerPeer = openPeer(Options.of(2).withVersion("4.0.0"));
        a.transport.putPeer(newerPeer.asPeer());
        Rejection rejection = awaitNext(a.rejections);
        assertEquals(RejectionReason.INCOMPATIBLE_VERSION, rejection.reason());
        assertTrue(rejection.explanation().contains("4.0.0"), rejection.explanation());
    }

    @Test
    void differentMinorVersionIsAccepted() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer newerPeer = openPeer(Options.of(2).withVersion("3.8.0"));
        a.transport.putPeer(newerPeer.asPeer());
        sendUntilDelivered(a, newerPeer, encode(1));
    }

    @Test
    void removedMemberIsNotified() throws Exception {
        TestPeer removedPeer = openPeer(1);
        TestPeer b = openPeer(2);
        removedPeer.transport.putPeer(b.asPeer());
        sendUntilDelivered(removedPeer, b, encode(1));
        b.removedIds.add(1L);
        b.transport.removePeer(1);
        Rejection rejection = awaitNext(removedPeer.rejections);
        assertEquals(RejectionReason.REMOVED, rejection.reason());
        assertEquals(2, rejection.memberId());
    }

    @Test
    void differentTransportIsRejectedWithExplanation() throws Exception {
        assumeTrue(usesTcp());
        TestPeer a = openPeer(1);
        try (ServerSocket httpServer = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> respondWithBadRequest(httpServer));
            a.transport.putPeer(
                    new Peer(
                            2,
                            List.of(url((InetSocketAddress) httpServer.getLocalSocketAddress()))));
            Rejection rejection = awaitNext(a.rejections);
            assertEquals(RejectionReason.OTHER_TRANSPORT, rejection.reason());
            assertTrue(rejection.explanation().contains("--transport"), rejection.explanation());
        }
    }

    @Test
    void garbageAndIdleConnectionsDoNotAffectPeers() throws Exception {
        assumeTrue(usesTcp());
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        Random random = new Random(7);
        List<Socket> idleSockets = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            Socket socket = new Socket(b.address().getAddress(), b.address().getPort());
            idleSockets.add(socket);
            resources.add(socket);
            if (i % 2 == 0) {
                byte[] garbage = new byte[random.nextInt(1000)];
                random.nextBytes(garbage);
                write(socket, garbage);
            }
        }
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(1));
        for (Socket socket : idleSockets) {
            socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS));
            assertTrue(isClosedByPeer(socket), "a connection without a handshake must be closed");
        }
    }

    @Test
    void updatedUrlsAreUsed() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer oldPeer = openPeer(2);
        a.transport.putPeer(oldPeer.asPeer());
        sendUntilDelivered(a, oldPeer, encode(1));
        TestPeer movedPeer = openPeer(2);
        a.transport.putPeer(movedPeer.asPeer());
        sendUntilDelivered(a, movedPeer, encode(2));
    }

    @Test
    void failsOverToNextUrl() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        Socket reservation = reservePort();
        resources.add(reservation);
        List<String> urls = new ArrayList<>();
        urls.add(url((InetSocketAddress) reservation.getLocalSocketAddress()));
        urls.addAll(b.asPeer().urls());
        a.transport.putPeer(new Peer(2, urls));
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    void invalidUrlsAreSkipped() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        List<String> urls = new ArrayList<>(INVALID_URLS);
        urls.addAll(b.asPeer().urls());
        a.transport.putPeer(new Peer(2, urls));
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    void peerWithoutValidUrlIsUnreachableUntilItIsUpdated() throws Exception {
        TestPeer a = openPeer(1);
        a.transport.putPeer(new Peer(2, INVALID_URLS));
        a.transport.putPeer(new Peer(3, List.of()));
        Set<Long> pendingIds = new HashSet<>(Set.of(2L, 3L));
        for (long id : pendingIds) {
            a.transport.send(id, encode(0));
            assertSnapshotFails(
                    a.transport.sendSnapshot(
                            id, new byte[0], new TestSnapshotBody(out -> out.write(1))),
                    "");
            assertTrue(a.transport.connectedSince(id).isEmpty());
        }
        while (!pendingIds.isEmpty()) pendingIds.remove(awaitNext(a.unreachableIds));
        TestPeer b = openPeer(2);
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    void removedPeerReceivesNoMessages() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(1));
        a.transport.removePeer(2);
        b.messages.clear();
        a.transport.send(2, encode(2));
        assertTrue(a.transport.connectedSince(2).isEmpty());
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(3));
        for (ReceivedPayload received : b.messages) {
            assertFalse(Arrays.equals(encode(2), received.body()));
        }
    }

    @Test
    @Tag("ME-23")
    void roundTripsAreMeasured() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        a.transport.putPeer(b.asPeer());
        while (a.roundTrips.get() < 2) sendUntilDelivered(a, b, encode(1));
    }

    @Test
    void snapshotTransferDoesNotBlockMessages() throws Exception {
        TestPeer a = openPatientPeer(Options.of(1));
        TestPeer b = openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(1));
        CountDownLatch firstPartWritten = new CountDownLatch(1);
        CountDownLatch messageSeen = new CountDownLatch(1);
        byte[] part = randomBytes(8 << 20);
        TestSnapshotBody body =
                new TestSnapshotBody(out -> {
                    out.write(part);
                    firstPartWritten.countDown();
                    await(messageSeen);
                    for (byte value : Arrays.copyOf(part, 1000)) out.write(value);
                });
        CompletableFuture<Void> sendFuture = a.transport.sendSnapshot(2, encode(42), body);
        await(firstPartWritten);
        sendUntilDelivered(a, b, encode(2));
        messageSeen.countDown();
        sendFuture.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        ReceivedPayload snapshot = awaitNext(b.snapshots);
        assertEquals(1, snapshot.from());
        assertArrayEquals(encode(42), snapshot.header());
        assertEquals(part.length + 1000, snapshot.body().length);
        assertArrayEquals(part, Arrays.copyOf(snapshot.body(), part.length));
        assertTrue(body.closed.get(), "the body must be closed");
    }

    @Test
    void snapshotIsWrittenOnAPlatformThread() throws Exception {
        TestPeer a = openPatientPeer(Options.of(1));
        TestPeer b = openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        CompletableFuture<Thread> writer = new CompletableFuture<>();
        var body = new TestSnapshotBody(out -> writer.complete(Thread.currentThread()));
        a.transport.sendSnapshot(2, new byte[0], body).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertFalse(writer.join().isVirtual(), "a snapshot must not queue behind client requests");
    }

    @Test
    void emptySnapshotArrives() throws Exception {
        TestPeer a = openPatientPeer(Options.of(1));
        TestPeer b = openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        a.transport
                .sendSnapshot(2, new byte[0], new TestSnapshotBody(out -> {}))
                .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertEquals(0, awaitNext(b.snapshots).body().length);
    }

    @Test
    void snapshotIsDiscardedWhenSenderFails() throws Exception {
        TestPeer a = openPatientPeer(Options.of(1));
        TestPeer b = openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        TestSnapshotBody body =
                new TestSnapshotBody(out -> {
                    out.write(new byte[3 << 20]);
                    throw new IOException("the disk is broken");
                });
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body), "the disk is broken");
        awaitNext(b.snapshotFailures);
        assertTrue(b.snapshots.isEmpty());
        assertTrue(body.closed.get());
    }

    @Test
    void snapshotFailsWhenReceiverRejectsIt() throws Exception {
        TestPeer a = openPatientPeer(Options.of(1));
        TestPeer b = openPatientPeer(Options.of(2));
        b.setSnapshotReader(in -> {
            throw new IOException("no space left");
        });
        a.transport.putPeer(b.asPeer());
        TestSnapshotBody body = new TestSnapshotBody(out -> out.write(new byte[64 << 20]));
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body), "no space left");
        assertTrue(body.closed.get());
    }

    @Test
    void snapshotFailsWhenPeerDisconnects() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        FaultyLink link = openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        TestSnapshotBody body =
                new TestSnapshotBody(out -> {
                    out.write(new byte[1 << 20]);
                    link.down();
                    while (true) out.write(new byte[1 << 20]);
                });
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body), "");
        assertTrue(body.closed.get());
        assertTrue(b.snapshots.isEmpty(), "a truncated snapshot must not be accepted");
    }

    @Test
    void snapshotFailsWhenPeerStalls() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        FaultyLink link = openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        TestSnapshotBody body =
                new TestSnapshotBody(out -> {
                    out.write(new byte[1 << 20]);
                    link.stall();
                    while (true) out.write(new byte[1 << 20]);
                });
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body), "");
        assertTrue(body.closed.get());
    }

    @Test
    void senderWaitsForSlowSnapshotInstallation() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        CountDownLatch finishInstall = new CountDownLatch(1);
        b.setSnapshotReader(in -> {
            byte[] snapshotBytes = in.readAllBytes();
            await(finishInstall);
            return snapshotBytes;
        });
        a.transport.putPeer(b.asPeer());
        CompletableFuture<Void> sendFuture =
                a.transport.sendSnapshot(2, new byte[0], new TestSnapshotBody(out -> out.write(1)));
        // Longer than the idle timeout of the short-timeout settings.
        assertThrows(TimeoutException.class, () -> sendFuture.get(4, TimeUnit.SECONDS));
        finishInstall.countDown();
        sendFuture.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void snapshotToUnknownPeerFails() throws Exception {
        TestPeer a = openPeer(1);
        TestSnapshotBody body = new TestSnapshotBody(out -> out.write(1));
        assertSnapshotFails(a.transport.sendSnapshot(0x99, new byte[0], body), "99");
        assertTrue(body.closed.get());
    }

    @Test
    @Tag("TL-04")
    void messagesAndSnapshotsAreDeliveredOverTls(@TempDir Path directory) throws Exception {
        assumeTrue(supportsTls());
        TestKeyPair keyPair = TestKeyPair.generate(directory, "all");
        TestPeer a = openPatientPeer(Options.of(1).with(keyPair.createTlsConfig(true, keyPair)));
        TestPeer b = openPatientPeer(Options.of(2).with(keyPair.createTlsConfig(true, keyPair)));
        a.transport.putPeer(b.asPeer());
        b.transport.putPeer(a.asPeer());
        byte[] largePayload = randomBytes(4 << 20);
        assertArrayEquals(largePayload, sendUntilDelivered(a, b, largePayload).body());
        sendUntilDelivered(b, a, encode(2));
        a.transport
                .sendSnapshot(2, encode(3), new TestSnapshotBody(out -> out.write(largePayload)))
                .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertArrayEquals(largePayload, awaitNext(b.snapshots).body());
    }

    @Test
    @Tag("TL-04")
    void untrustedCertificateIsRejected(@TempDir Path directory) throws Exception {
        assumeTrue(supportsTls());
        TestKeyPair trustedKeyPair = TestKeyPair.generate(directory, "trusted");
        TestKeyPair untrustedKeyPair = TestKeyPair.generate(directory, "other");
        TestPeer a =
                openPeer(
                        Options.of(1).with(untrustedKeyPair.createTlsConfig(true, trustedKeyPair)));
        TestPeer b =
                openPeer(Options.of(2).with(trustedKeyPair.createTlsConfig(true, trustedKeyPair)));
        a.transport.putPeer(b.asPeer());
        for (int i = 0; i < 2; i++) assertEquals(2, awaitNext(a.unreachableIds));
        a.transport.send(2, encode(1));
        assertTrue(b.messages.isEmpty());
        assertTrue(a.transport.connectedSince(2).isEmpty());
    }

    @Test
    void plaintextMemberCannotConnectToTlsMember(@TempDir Path directory) throws Exception {
        assumeTrue(supportsTls());
        TestKeyPair keyPair = TestKeyPair.generate(directory, "all");
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(Options.of(2).with(keyPair.createTlsConfig(false, keyPair)));
        a.transport.putPeer(new Peer(2, List.of(url(b.address()))));
        for (int i = 0; i < 2; i++) assertEquals(2, awaitNext(a.unreachableIds));
        assertTrue(b.messages.isEmpty());
    }

    @Test
    void transportWithoutTlsSupportRejectsTlsConfiguration(@TempDir Path directory)
            throws Exception {
        assumeFalse(supportsTls());
        TestKeyPair keyPair = TestKeyPair.generate(directory, "all");
        Options tlsOptions = Options.of(1).with(keyPair.createTlsConfig(true, keyPair));
        TransportException exception =
                assertThrows(TransportException.class, () -> openPeer(tlsOptions));
        assertMessageContains(exception, "TLS");
    }

    @Test
    void httpRequestOnPeerAddressReachesFallback() throws Exception {
        assumeTrue(usesTcp());
        TestPeer a =
                openPatientPeer(
                        Options.of(1)
                                .with((in, out) -> {
                                    byte[] requestPrefix = in.readNBytes(14);
                                    out.write(
                                            new String(requestPrefix, StandardCharsets.US_ASCII)
                                                    .replace("GET", "seen")
                                                    .getBytes(StandardCharsets.US_ASCII));
                                    out.flush();
                                }));
        try (Socket socket = new Socket(a.address().getAddress(), a.address().getPort())) {
            write(socket, "GET /version HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            byte[] response = socket.getInputStream().readNBytes(13);
            assertTrue(
                    new String(response, StandardCharsets.US_ASCII).startsWith("seen /version"),
                    new String(response, StandardCharsets.US_ASCII));
        }
    }

    @Test
    void bindErrorIncludesAddress() {
        TestPeer a = openPeer(1);
        TransportException exception =
                assertThrows(
                        TransportException.class,
                        () ->
                                provider()
                                        .open(
                                                new FixedAddressEnv(a.address(), false),
                                                new UnusedTransportHandler()));
        assertMessageContains(exception, String.valueOf(a.address().getPort()));
    }

    @Test
    void reusePortAllowsTwoTransportsOnOnePort() {
        InetSocketAddress ephemeralAddress =
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try (Transport first =
                provider()
                        .open(
                                new FixedAddressEnv(ephemeralAddress, true),
                                new UnusedTransportHandler())) {
            InetSocketAddress boundAddress = first.addresses().getFirst();
            try (Transport second =
                    provider()
                            .open(
                                    new FixedAddressEnv(boundAddress, true),
                                    new UnusedTransportHandler())) {
                assertEquals(boundAddress, second.addresses().getFirst());
            }
        }
    }

    @Test
    void closeUnbindsAddressAndStopsCallbacks() throws Exception {
        TestPeer a = openPeer(1);
        TestPeer b = openPeer(2);
        a.transport.putPeer(b.asPeer());
        b.transport.putPeer(a.asPeer());
        sendUntilDelivered(a, b, encode(1));
        InetSocketAddress address = b.address();
        b.close();
        b.close();
        b.messages.clear();
        b.unreachableIds.clear();
        b.transport.send(1, encode(2));
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(address);
        }
        assertEquals(2, awaitNext(a.unreachableIds));
        assertNull(b.messages.poll());
        assertNull(b.unreachableIds.poll());
        assertInstanceOf(
                TransportException.class,
                assertThrows(
                                ExecutionException.class,
                                () ->
                                        b.transport
                                                .sendSnapshot(
                                                        1,
                                                        new byte[0],
                                                        new TestSnapshotBody(out -> {}))
                                                .get(TIMEOUT_SECONDS, TimeUnit.SECONDS))
                        .getCause());
    }

    private TestPeer openPeer(long id) {
        return openPeer(Options.of(id));
    }

    private TestPeer openPeer(Options options) {
        return openPeer(options, shortTimeoutSettings());
    }

    private TestPeer openPeer(Options options, Map<String, String> settings) {
        TestPeer peer = TestPeer.open(options, provider(), settings);
        resources.add(peer);
        return peer;
    }

    /** Opens a peer with the default timeouts, for a transfer that fails if one expires. */
    private TestPeer openPatientPeer(Options options) {
        return openPeer(options, Map.of());
    }

    private InetSocketAddress unboundAddress() throws IOException {
        assumeTrue(usesTcp());
        Socket reservation = reservePort();
        resources.add(reservation);
        return (InetSocketAddress) reservation.getLocalSocketAddress();
    }

    private FaultyLink openLink(TestPeer to) {
        assumeTrue(usesTcp());
        FaultyLink link = FaultyLink.to(to.address());
        resources.add(link);
        return link;
    }

    /** Makes a peer reachable at a previously unbound address. */
    private FaultyLink openLinkAt(InetSocketAddress address, TestPeer to) throws IOException {
        assumeTrue(usesTcp());
        FaultyLink link = FaultyLink.listenOn(address, to.address());
        resources.add(link);
        return link;
    }

    private static void drainReceivedNumbers(TestPeer peer, Set<Long> receivedNumbers) {
        for (ReceivedPayload received = peer.messages.poll();
                received != null;
                received = peer.messages.poll()) {
            receivedNumbers.add(ByteBuffer.wrap(received.body()).getLong());
        }
    }

    private static byte[] randomBytes(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }
}
