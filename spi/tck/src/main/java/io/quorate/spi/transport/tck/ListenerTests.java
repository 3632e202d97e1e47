package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestSockets.isClosedByPeer;
import static io.quorate.spi.transport.tck.TestSockets.isEchoed;
import static io.quorate.spi.transport.tck.TestSockets.write;
import static io.quorate.spi.transport.tck.TransportAssertions.TIMEOUT_SECONDS;
import static io.quorate.spi.transport.tck.TransportAssertions.assertCannotReach;
import static io.quorate.spi.transport.tck.TransportAssertions.assertMessageContains;
import static io.quorate.spi.transport.tck.TransportAssertions.await;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitTrue;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitUnreachable;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.observeFor;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.HttpFallback;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.tck.TestPeer.Options;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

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
        awaitUnreachable(a, 2);
        assertCannotReach(a, b);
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

    @Test
    default void handlerIsNotCalledAfterCloseUnderLoad(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(0));
        var calls = new AtomicInteger();
        b.messageObserver =
                message -> {
                    calls.incrementAndGet();
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
                };
        awaitTrue(
                () -> {
                    for (int i = 0; i < 20; i++) a.transport.send(2, encode(i));
                    return calls.get() > 10;
                },
                "messages must arrive");
        b.close();
        int callsAtClose = calls.get();
        observeFor(100);
        assertEquals(callsAtClose, calls.get(), "the handler was called after close");
    }

    @Test
    default void closeEndsHttpConnections(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1).with(TestSockets::echo));
        Socket socket = network.openSocket(a);
        assertTrue(isEchoed(socket, TIMEOUT_SECONDS), "the request must reach the fallback");
        a.close();
        assertFalse(isEchoed(socket, TIMEOUT_SECONDS), "the connection must be closed");
    }

    /** This is how the server aborts a connection that it has only as streams. */
    @Test
    default void returnFromHttpFallbackEndsConnectionAndPendingRead(TestNetwork network)
            throws Exception {
        CountDownLatch finish = network.newLatch();
        CountDownLatch readEnded = network.newLatch();
        HttpFallback fallback =
                (in, out) -> {
                    Thread.ofPlatform()
                            .daemon()
                            .start(() -> {
                                try {
                                    TestSockets.echo(in, out);
                                } catch (IOException e) {
                                    // Equivalent to the end of the stream.
                                }
                                readEnded.countDown();
                            });
                    await(finish);
                };
        Socket socket = network.openSocket(network.openPatientPeer(Options.of(1).with(fallback)));
        assertTrue(isEchoed(socket, TIMEOUT_SECONDS), "the request must reach the fallback");
        finish.countDown();
        awaitTrue(() -> readEnded.getCount() == 0, "the pending read must end");
        assertTrue(isClosedByPeer(socket), "the connection must be closed");
    }

    @Test
    default void failedOpenReleasesAddressesAndThreads(TestNetwork network) throws Exception {
        InetSocketAddress taken = network.openPeer(2).address();
        InetSocketAddress free;
        try (Socket reservation = TestSockets.reservePort()) {
            free = (InetSocketAddress) reservation.getLocalSocketAddress();
        }
        Options options =
                Options.of(1).with(new TestPeer.Listeners(List.of(free, taken), List.of()));
        var threads = new ThreadGroup("failed-open");
        int attempts = 8;
        Runnable open =
                () -> assertThrows(TransportException.class, () -> network.openPeer(options));
        for (int i = 0; i < attempts; i++) {
            CompletableFuture.runAsync(open, Thread.ofPlatform().group(threads)::start).join();
        }
        // A library may start a few threads once per JVM.
        awaitTrue(() -> threads.activeCount() < attempts, "a failed open must stop its threads");
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            assertDoesNotThrow(() -> socket.bind(free), "a failed open must unbind its addresses");
        }
    }

    @Test
    default void unknownSettingIsRejected(TestNetwork network) throws Exception {
        assertThrows(
                IllegalArgumentException.class,
                () -> network.openPeer(Options.of(1), Map.of("no-such-setting", "1")));
    }

    @Test
    default void messagesArriveOverUnixSocket(TestNetwork network, @TempDir Path directory)
            throws Exception {
        assumeTrue(network.plugin.provider().supportsUnixSockets());
        List<String> urls = List.of("unix://" + directory.resolve("b:1"));
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(Options.of(2).with(new TestPeer.Listeners(List.of(), urls)));
        a.transport.putPeer(new Peer(2, urls));
        sendUntilDelivered(a, b, encode(1));
    }
}
