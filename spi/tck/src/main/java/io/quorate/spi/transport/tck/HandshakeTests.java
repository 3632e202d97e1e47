package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestNetwork.randomBytes;
import static io.quorate.spi.transport.tck.TestSockets.respondWithBadRequest;
import static io.quorate.spi.transport.tck.TestSockets.url;
import static io.quorate.spi.transport.tck.TransportAssertions.TIMEOUT_SECONDS;
import static io.quorate.spi.transport.tck.TransportAssertions.assertCannotReach;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitNext;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.tck.TestPeer.Options;
import io.quorate.spi.transport.tck.TestPeer.Rejection;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Tests which peers may connect: their cluster, member ID, version and certificate. */
@ExtendWith(TestNetwork.Resolver.class)
interface HandshakeTests {
    @Test
    @Tag("EX-08")
    default void clusterIdMismatchIsRejectedOnBothSides(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer otherClusterPeer = network.openPeer(Options.of(2).withClusterId(0xc2));
        a.transport.putPeer(otherClusterPeer.asPeer());
        Rejection localRejection = awaitNext(a.rejections);
        Rejection remoteRejection = awaitNext(otherClusterPeer.rejections);
        assertEquals(RejectionReason.CLUSTER_ID_MISMATCH, localRejection.reason());
        assertEquals(RejectionReason.CLUSTER_ID_MISMATCH, remoteRejection.reason());
        assertEquals(2, localRejection.memberId());
        assertEquals(1, remoteRejection.memberId());
        assertFalse(localRejection.explanation().isBlank());
        assertCannotReach(a, otherClusterPeer);
        assertEquals(Set.of(), otherClusterPeer.admissionRequests);
        assertTrue(a.transport.connectedSince(2).isEmpty());
        assertTrue(otherClusterPeer.messages.isEmpty());
    }

    @Test
    default void memberIdMismatchIsRejected(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(new Peer(7, b.asPeer().urls()));
        assertEquals(RejectionReason.MEMBER_ID_MISMATCH, awaitNext(a.rejections).reason());
        assertEquals(RejectionReason.MEMBER_ID_MISMATCH, awaitNext(b.rejections).reason());
    }

    @Test
    default void differentMajorVersionIsRejected(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer newerPeer = network.openPeer(Options.of(2).withVersion("4.0.0"));
        a.transport.putPeer(newerPeer.asPeer());
        Rejection rejection = awaitNext(a.rejections);
        assertEquals(RejectionReason.INCOMPATIBLE_VERSION, rejection.reason());
        assertFalse(rejection.explanation().isBlank());
        assertEquals(
                RejectionReason.INCOMPATIBLE_VERSION, awaitNext(newerPeer.rejections).reason());
        assertCannotReach(a, newerPeer);
        newerPeer.transport.putPeer(a.asPeer());
        assertCannotReach(newerPeer, a);
    }

    @Test
    default void differentMinorVersionIsAccepted(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer newerPeer = network.openPeer(Options.of(2).withVersion("3.8.0"));
        a.transport.putPeer(newerPeer.asPeer());
        sendUntilDelivered(a, newerPeer, encode(1));
    }

    @Test
    default void removedMemberIsNotified(TestNetwork network) throws Exception {
        TestPeer removedPeer = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        removedPeer.transport.putPeer(b.asPeer());
        sendUntilDelivered(removedPeer, b, encode(1));
        b.removedIds.add(1L);
        b.transport.removePeer(1);
        Rejection rejection = awaitNext(removedPeer.rejections);
        assertEquals(RejectionReason.REMOVED, rejection.reason());
        assertEquals(2, rejection.memberId());
        assertCannotReach(removedPeer, b);
    }

    @Test
    default void differentTransportIsRejectedWithExplanation(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.usesTcp());
        TestPeer a = network.openPeer(1);
        try (ServerSocket httpServer = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> respondWithBadRequest(httpServer));
            a.transport.putPeer(
                    new Peer(
                            2,
                            List.of(url((InetSocketAddress) httpServer.getLocalSocketAddress()))));
            Rejection rejection = awaitNext(a.rejections);
            assertEquals(RejectionReason.OTHER_TRANSPORT, rejection.reason());
            assertEquals(2, rejection.memberId());
            assertFalse(rejection.explanation().isBlank());
        }
    }

    @Test
    @Tag("TL-04")
    default void messagesAndSnapshotsAreDeliveredOverTls(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        TestKeyPair keyPair = TestKeyPair.named("all");
        TestPeer a =
                network.openPatientPeer(Options.of(1).with(keyPair.createTlsConfig(true, keyPair)));
        TestPeer b =
                network.openPatientPeer(Options.of(2).with(keyPair.createTlsConfig(true, keyPair)));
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
    default void untrustedCertificateIsRejected(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        TestKeyPair trustedKeyPair = TestKeyPair.named("all");
        TestKeyPair untrustedKeyPair = TestKeyPair.named("other");
        TestPeer a =
                network.openPeer(
                        Options.of(1).with(untrustedKeyPair.createTlsConfig(true, trustedKeyPair)));
        TestPeer b =
                network.openPeer(
                        Options.of(2).with(trustedKeyPair.createTlsConfig(true, trustedKeyPair)));
        a.transport.putPeer(b.asPeer());
        assertCannotReach(a, b);

        assertTrue(a.transport.connectedSince(2).isEmpty());
    }

    @Test
    default void plaintextMemberCannotConnectToTlsMember(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        TestKeyPair keyPair = TestKeyPair.named("all");
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(Options.of(2).with(keyPair.createTlsConfig(false, keyPair)));
        a.transport.putPeer(new Peer(2, List.of(url(b.address()))));
        assertCannotReach(a, b);
    }

    @Test
    default void transportWithoutTlsSupportRejectsTlsConfiguration(TestNetwork network)
            throws Exception {
        assumeFalse(network.plugin.supportsTls());
        TestKeyPair keyPair = TestKeyPair.named("all");
        Options tlsOptions = Options.of(1).with(keyPair.createTlsConfig(true, keyPair));

        assertThrows(TransportException.class, () -> network.openPeer(tlsOptions));
    }

    @Test
    default void identityIsTransmittedInFull(TestNetwork network) throws Exception {
        long clusterId = 0xfedc_ba98_7654_3210L;
        TestPeer a = network.openPeer(Options.of(-3).withClusterId(clusterId));
        TestPeer b = network.openPeer(Options.of(Long.MIN_VALUE + 2).withClusterId(clusterId));
        a.transport.putPeer(b.asPeer());
        assertEquals(a.id, sendUntilDelivered(a, b, encode(1)).from());
        assertEquals(Set.of(new Peer(a.id, TestPeer.ADVERTISED_URLS)), b.admissionRequests);
        TestPeer stranger = network.openPeer(Options.of(3).withClusterId(clusterId ^ (1L << 62)));
        stranger.transport.putPeer(b.asPeer());
        assertCannotReach(stranger, b);
    }
}
