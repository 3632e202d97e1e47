package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestNetwork.randomBytes;
import static io.quorate.spi.transport.tck.TestSockets.reservePort;
import static io.quorate.spi.transport.tck.TestSockets.url;
import static io.quorate.spi.transport.tck.TransportAssertions.assertSnapshotFails;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitNext;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitTrue;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitUnreachable;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.exchangeMessages;
import static io.quorate.spi.transport.tck.TransportAssertions.observeFor;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.tck.TestPeer.Options;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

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
            TestNetwork network) throws Exception {
        assumeTrue(network.plugin.needsOnlyOneDialer() && network.plugin.supportsTls());
        TestKeyPair keyPair = TestKeyPair.named("all");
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
        awaitUnreachable(a, 2);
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
        awaitUnreachable(a, 2);
        for (int i = 0; i < 12; i++) awaitDial(link);
        awaitTrue(() -> a.transport.connectedSince(2).isEmpty(), "a must be disconnected");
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
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink linkToB = network.openLink(b);
        b.transport.putPeer(a.asPeer());
        sendUntilDelivered(b, a, encode(0)); // So that b has dialed a.
        a.transport.putPeer(b.asPeerAt(linkToB.address()));
        exchangeMessages(a, b);
        while (b.roundTrips.get() == 0) exchangeMessages(a, b);
        linkToB.close();

        for (int i = 0; i < 3; i++) {
            if (network.plugin.needsOnlyOneDialer()) exchangeMessages(a, b);
            else observeFor(100);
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
        awaitTrue(
                () -> {
                    a.transport.send(2, encode(2));
                    return a.transport.connectedSince(2).isEmpty();
                },
                "a silent connection must time out");
        awaitDial(link);
        awaitUnreachable(a, 2);
        assertNull(a.downIds.poll(), "a silent peer must not be reported down");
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
        for (long id : new long[] {2, 3}) {
            awaitUnreachable(a, id);
            assertSnapshotFails(
                    a.transport.sendSnapshot(
                            id, new byte[0], new TestSnapshotBody(out -> out.write(1))));
            assertTrue(a.transport.connectedSince(id).isEmpty());
        }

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
        var delivered = new AtomicBoolean();
        b.messageObserver =
                message -> {
                    if (Arrays.equals(encode(2), message)) delivered.set(true);
                };
        a.transport.send(2, encode(2));
        assertTrue(a.transport.connectedSince(2).isEmpty());
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(3));
        assertFalse(delivered.get(), "a message to a removed peer must be dropped");
    }

    @Test
    @Tag("ME-23")
    default void roundTripsAreMeasured(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(b.asPeer());
        awaitTrue(
                () -> {
                    a.transport.send(2, encode(1));
                    return a.roundTrips.get() >= 2;
                },
                "round trips must be recorded");
    }

    @Test
    default void urlsAreTriedInOrder(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.usesTcp());
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        List<String> urls = new ArrayList<>(b.asPeer().urls());
        urls.addAll(network.openPeer(2).asPeer().urls());
        a.transport.putPeer(new Peer(2, urls));
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    default void reconnectionBacksOff(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        FaultyLink link = network.openLink(b);
        link.down();
        long start = System.nanoTime();
        a.transport.putPeer(b.asPeerAt(link.address()));
        awaitDial(link);
        for (int i = 0; i < 400; i++) {
            a.transport.send(2, encode(i));
            observeFor(1);
        }
        int dials = link.acceptedConnections();
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
        assertTrue(
                dials < 30 + millis / 50, "no backoff: " + dials + " dials in " + millis + " ms");
    }

    /** Observes up to 100 dials, because a delay that doubles overflows within 64. */
    @Test
    @Tag("nightly")
    default void backoffNeitherEndsNorOverflows(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink link = network.connectThroughLink(a, b);
        link.down();
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        long earlyNanos = Long.MAX_VALUE;
        for (int round = 0; round < 10 && System.nanoTime() - deadline < 0; round++) {
            long start = System.nanoTime();
            for (int i = 0; i < 10; i++) awaitDial(link);
            long nanos = System.nanoTime() - start;
            // A pause only lengthens a round, so the shortest early round is the reference.
            if (round < 3) earlyNanos = Math.min(earlyNanos, nanos);
            assertTrue(nanos > earlyNanos / 5, "the backoff collapses in a long outage");
        }
        link.up();
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    @Tag("ci")
    default void hostNameMayContainUnderscore(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.usesTcp());
        String host = TestHostResolver.HOST;
        assumeTrue(
                TransportContract.RESOLVES_TEST_HOST,
                "underscores were not checked; make " + host + " resolve to the loopback address");
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(new Peer(2, List.of("http://" + host + ":" + b.address().getPort())));
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    default void removedPeerIsNoLongerDialed(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink link = network.connectThroughLink(a, b);
        a.transport.removePeer(2);
        link.down();
        awaitTrue(
                () -> {
                    int dials = link.acceptedConnections();
                    observeFor(300);
                    return dials == link.acceptedConnections();
                },
                "a removed peer must not be dialed");
    }

    @Test
    default void connectionStateIsReported(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        long start = System.nanoTime();
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(1));
        awaitTrue(() -> a.transport.connectedSince(2).isPresent(), "a must be connected");
        long connected = System.nanoTime();
        sendUntilDelivered(a, b, encode(2));
        long since = a.transport.connectedSince(2).orElseThrow();
        assertTrue(
                since - start >= 0 && connected - since >= 0,
                "connectedSince must be the System.nanoTime of the connection");
        awaitTrue(() -> a.connectedPeers.get() == 1, "connected must be recorded once");
        b.close();
        awaitTrue(() -> a.transport.connectedSince(2).isEmpty(), "a must be disconnected");
        a.transport.removePeer(2);
        awaitTrue(() -> a.connectedPeers.get() == 0, "disconnected must be recorded once");
    }

    private static void awaitDial(FaultyLink link) {
        int dials = link.acceptedConnections();
        awaitTrue(() -> link.acceptedConnections() > dials, "the peer must be dialed again");
    }
}
