package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestNetwork.randomBytes;
import static io.quorate.spi.transport.tck.TestSockets.reservePort;
import static io.quorate.spi.transport.tck.TestSockets.url;
import static io.quorate.spi.transport.tck.TransportAssertions.assertSnapshotFails;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitNext;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitTrue;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.exchangeMessages;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.tck.TestPeer.Options;
import io.quorate.spi.transport.tck.TestPeer.ReceivedPayload;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Tests dialing, reconnection, changes of URLs, and the reports about peers. */
@ExtendWith(TestNetwork.Resolver.class)
interface ConnectionTests {
    /** Invalid URLs that a member list may contain. */
    List<String> INVALID_URLS =
            List.of("", "127.0.0.1:9", "http://", "http://a b:1", "http://a:65536", "ftp://a:1");

    @Test
    default void messagesFlowInBothDirectionsIfOneAddressIsRefused(TestNetwork network)
            throws Exception {
        assumeTrue(network.plugin.needsOnlyOneDialer());
        assertOneDialerSuffices(network.openPeer(1), network.openPeer(2), network.unboundAddress());
    }

    @Test
    default void messagesFlowInBothDirectionsIfOneAddressDoesNotRespond(TestNetwork network)
            throws Exception {
        assumeTrue(network.plugin.needsOnlyOneDialer());
        TestPeer b = network.openPeer(2);
        FaultyLink oldAddress = network.openLink(b);
        oldAddress.stall();
        assertOneDialerSuffices(network.openPeer(1), b, oldAddress.address());
    }

    @Test
    default void messagesFlowInBothDirectionsOverTlsIfOneAddressBelongsToAnotherMember(
            TestNetwork network, @TempDir Path directory) throws Exception {
        assumeTrue(network.plugin.needsOnlyOneDialer() && network.plugin.supportsTls());
        TestKeyPair keyPair = TestKeyPair.generate(directory, "all");
        var tls = keyPair.createTlsConfig(true, keyPair);
        assertOneDialerSuffices(
                network.openPeer(Options.of(1).with(tls)),
                network.openPeer(Options.of(2).with(tls)),
                network.openPeer(Options.of(3).with(tls)).address());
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
    default void eitherMemberCanBeTheOnlyDialer(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.needsOnlyOneDialer());
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink linkToA = network.openLink(a);
        FaultyLink linkToB = network.openLink(b);
        a.transport.putPeer(b.asPeerAt(linkToB.address()));
        b.transport.putPeer(a.asPeerAt(linkToA.address()));
        for (FaultyLink link : List.of(linkToA, linkToB, linkToA, linkToB)) {
            link.down();
            exchangeMessages(a, b);
            link.up();
        }
    }

    @Test
    default void stoppedPeerThatCouldNotDialIsReportedDown(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.needsOnlyOneDialer() && network.plugin.reportsPeerDown());
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(b.asPeer());
        b.transport.putPeer(a.asPeerAt(network.unboundAddress()));
        exchangeMessages(a, b);
        b.close();
        assertEquals(2, awaitNext(a.downIds));
    }

    @Test
    default void deliveryStartsOncePeerIsListening(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        Socket reservation = reservePort();
        network.closeAfterTest(reservation);
        var address = (InetSocketAddress) reservation.getLocalSocketAddress();
        a.transport.putPeer(new Peer(2, List.of(url(address))));
        a.transport.send(2, new byte[] {1});
        assertEquals(2, awaitNext(a.unreachableIds));
        TestPeer b = network.openPeer(2);
        reservation.close();
        FaultyLink link = network.openLinkAt(address, b);
        assertNotNull(link);
        sendUntilDelivered(a, b, new byte[] {2});
    }

    @Test
    default void reconnectsAfterConnectionIsDropped(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink link = network.openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        for (int i = 0; i < 5; i++) {
            sendUntilDelivered(a, b, encode(i));
            link.dropConnections();
            assertEquals(2, awaitNext(a.unreachableIds));
        }
        sendUntilDelivered(a, b, encode(5));
    }

    @Test
    default void reconnectsAfterLongOutage(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink link = network.openLink(b);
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
    default void stoppedPeerIsReportedDown(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.reportsPeerDown());
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(b.asPeer());
        b.transport.putPeer(a.asPeer());
        exchangeMessages(a, b);
        b.close();
        assertEquals(2, awaitNext(a.downIds));
    }

    @Test
    default void peerThatAcceptsConnectionsIsNotReportedDown(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.reportsPeerDown());
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink linkToA = network.openLink(a);
        FaultyLink linkToB = network.openLink(b);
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
    default void peerWhoseMessagesArriveIsNotReportedDown(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.reportsPeerDown());
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink linkToB = network.openLink(b);
        b.transport.putPeer(a.asPeer());
        sendUntilDelivered(b, a, encode(0)); // So that b has dialed a.
        a.transport.putPeer(b.asPeerAt(linkToB.address()));
        exchangeMessages(a, b);
        while (b.roundTrips.get() == 0) exchangeMessages(a, b);
        linkToB.close();
        a.unreachableIds.clear();
        for (int i = 0; i < 3; i++) {
            if (network.plugin.needsOnlyOneDialer()) exchangeMessages(a, b);
            else assertEquals(2, awaitNext(a.unreachableIds));
        }
        sendUntilDelivered(b, a, encode(1));
        assertNull(a.downIds.poll());
    }

    @Test
    default void stalledConnectionTimesOutAndReconnects(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink link = network.openLink(b);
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
    default void updatedUrlsAreUsed(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer oldPeer = network.openPeer(2);
        a.transport.putPeer(oldPeer.asPeer());
        sendUntilDelivered(a, oldPeer, encode(1));
        TestPeer movedPeer = network.openPeer(2);
        a.transport.putPeer(movedPeer.asPeer());
        sendUntilDelivered(a, movedPeer, encode(2));
    }

    @Test
    default void failsOverToNextUrl(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        Socket reservation = reservePort();
        network.closeAfterTest(reservation);
        List<String> urls = new ArrayList<>();
        urls.add(url((InetSocketAddress) reservation.getLocalSocketAddress()));
        urls.addAll(b.asPeer().urls());
        a.transport.putPeer(new Peer(2, urls));
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    default void invalidUrlsAreSkipped(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        List<String> urls = new ArrayList<>(INVALID_URLS);
        urls.addAll(b.asPeer().urls());
        a.transport.putPeer(new Peer(2, urls));
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    default void peerWithoutValidUrlIsUnreachableUntilItIsUpdated(TestNetwork network)
            throws Exception {
        TestPeer a = network.openPeer(1);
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
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    default void removedPeerReceivesNoMessages(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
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
    default void roundTripsAreMeasured(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(b.asPeer());
        while (a.roundTrips.get() < 2) sendUntilDelivered(a, b, encode(1));
    }
}
