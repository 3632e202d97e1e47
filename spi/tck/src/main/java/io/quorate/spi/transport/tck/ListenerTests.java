package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestSockets.isClosedByPeer;
import static io.quorate.spi.transport.tck.TestSockets.write;
import static io.quorate.spi.transport.tck.TransportAssertions.TIMEOUT_SECONDS;
import static io.quorate.spi.transport.tck.TransportAssertions.assertMessageContains;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitNext;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.tck.TestPeer.Options;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** Tests binding, sharing and closing the peer port. */
@ExtendWith(TestNetwork.Resolver.class)
interface ListenerTests {
    @Test
    default void garbageAndIdleConnectionsDoNotAffectPeers(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.usesTcp());
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        Random random = new Random(7);
        List<Socket> idleSockets = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            Socket socket = new Socket(b.address().getAddress(), b.address().getPort());
            idleSockets.add(socket);
            network.closeAfterTest(socket);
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
    default void httpRequestOnPeerAddressReachesFallback(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.usesTcp());
        TestPeer a =
                network.openPatientPeer(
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
    default void bindErrorIncludesAddress(TestNetwork network) {
        TestPeer a = network.openPeer(1);
        TransportException exception =
                assertThrows(
                        TransportException.class,
                        () ->
                                network.plugin
                                        .provider()
                                        .open(
                                                new FixedAddressEnv(a.address(), false),
                                                new UnusedTransportHandler()));
        assertMessageContains(exception, String.valueOf(a.address().getPort()));
    }

    @Test
    default void reusePortAllowsTwoTransportsOnOnePort(TestNetwork network) {
        InetSocketAddress ephemeralAddress =
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try (Transport first =
                network.plugin
                        .provider()
                        .open(
                                new FixedAddressEnv(ephemeralAddress, true),
                                new UnusedTransportHandler())) {
            InetSocketAddress boundAddress = first.addresses().getFirst();
            try (Transport second =
                    network.plugin
                            .provider()
                            .open(
                                    new FixedAddressEnv(boundAddress, true),
                                    new UnusedTransportHandler())) {
                assertEquals(boundAddress, second.addresses().getFirst());
            }
        }
    }

    @Test
    default void closeUnbindsAddressAndStopsCallbacks(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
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
}
