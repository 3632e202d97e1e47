package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestSockets.reservePort;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.tck.TestPeer.Options;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.support.TypeBasedParameterResolver;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;

/** The peers and links of one test, which are closed after it. Not thread-safe. */
final class TestNetwork {
    /** The plugin under test, and what it supports. */
    final TransportContract plugin;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    private TestNetwork(ExtensionContext context) {
        plugin = (TransportContract) context.getRequiredTestInstance();
    }

    /** Passes a new network to each test. JUnit 5.11 would not close stored resources. */
    static final class Resolver extends TypeBasedParameterResolver<TestNetwork>
            implements AfterEachCallback {
        private static final ExtensionContext.Namespace NAMESPACE =
                ExtensionContext.Namespace.create(TestNetwork.class);

        @Override
        public TestNetwork resolveParameter(ParameterContext parameter, ExtensionContext context) {
            var network = new TestNetwork(context);
            context.getStore(NAMESPACE).put(TestNetwork.class, network);
            return network;
        }

        @Override
        public void afterEach(ExtensionContext context) throws Exception {
            if (context.getStore(NAMESPACE).remove(TestNetwork.class)
                    instanceof TestNetwork network) {
                for (AutoCloseable resource : network.resources) resource.close();
            }
        }
    }

    /** Registers a resource. They are closed in reverse order. */
    void closeAfterTest(AutoCloseable resource) {
        resources.push(resource);
    }

    TestPeer openPeer(long id) {
        return openPeer(Options.of(id));
    }

    TestPeer openPeer(Options options) {
        return openPeer(options, plugin.shortTimeoutSettings());
    }

    TestPeer openPeer(Options options, Map<String, String> settings) {
        TestPeer peer = TestPeer.open(options, plugin.provider(), settings);
        closeAfterTest(peer);
        return peer;
    }

    /** Opens a peer with the default timeouts, for a transfer that fails if one expires. */
    TestPeer openPatientPeer(Options options) {
        return openPeer(options, Map.of());
    }

    InetSocketAddress unboundAddress() throws IOException {
        assumeTrue(plugin.usesTcp());
        Socket reservation = reservePort();
        closeAfterTest(reservation);
        return (InetSocketAddress) reservation.getLocalSocketAddress();
    }

    FaultyLink openLink(TestPeer to) {
        assumeTrue(plugin.usesTcp());
        FaultyLink link = FaultyLink.to(to.address());
        closeAfterTest(link);
        return link;
    }

    /** Connects one member to another through a new link, and waits until a message has arrived. */
    FaultyLink connectThroughLink(TestPeer from, TestPeer to) throws InterruptedException {
        FaultyLink link = openLink(to);
        from.transport.putPeer(to.asPeerAt(link.address()));
        sendUntilDelivered(from, to, encode(0));
        return link;
    }

    Socket openSocket(TestPeer to) throws IOException {
        assumeTrue(plugin.usesTcp());
        var socket = new Socket(to.address().getAddress(), to.address().getPort());
        closeAfterTest(socket);
        return socket;
    }

    /** Returns a latch that is released after the test at the latest. */
    CountDownLatch newLatch() {
        var latch = new CountDownLatch(1);
        closeAfterTest(latch::countDown);
        return latch;
    }

    /** Makes a peer reachable at a previously unbound address. */
    FaultyLink openLinkAt(InetSocketAddress address, TestPeer to) throws IOException {
        assumeTrue(plugin.usesTcp());
        FaultyLink link = FaultyLink.listenOn(address, to.address());
        closeAfterTest(link);
        return link;
    }

    static byte[] randomBytes(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }
}
