package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestSockets.reservePort;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.tck.TestPeer.Options;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.support.TypeBasedParameterResolver;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Map;
import java.util.Random;

/** The peers and links of one test, which are closed after it. Not thread-safe. */
final class TestNetwork {
    /** The plugin under test, and what it supports. */
    final TransportContract plugin;

    private final ExtensionContext.Store resources;

    private TestNetwork(ExtensionContext context) {
        plugin = (TransportContract) context.getRequiredTestInstance();
        resources = context.getStore(ExtensionContext.Namespace.create(TestNetwork.class));
    }

    /** Passes a new network to each test. */
    static final class Resolver extends TypeBasedParameterResolver<TestNetwork> {
        @Override
        public TestNetwork resolveParameter(ParameterContext parameter, ExtensionContext context) {
            return new TestNetwork(context);
        }
    }

    /** Registers a resource. JUnit closes them in reverse order. */
    void closeAfterTest(AutoCloseable resource) {
        resources.put(resource, resource);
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
