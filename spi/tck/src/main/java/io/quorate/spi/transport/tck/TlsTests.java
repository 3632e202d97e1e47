package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestSockets.isEchoed;
import static io.quorate.spi.transport.tck.TestSockets.url;
import static io.quorate.spi.transport.tck.TransportAssertions.TIMEOUT_SECONDS;
import static io.quorate.spi.transport.tck.TransportAssertions.assertCannotReach;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.tck.TestPeer.Options;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.net.Socket;
import java.util.List;
import java.util.function.Consumer;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/** Tests that a transport applies the member's current TLS configuration to every connection. */
@ExtendWith(TestNetwork.Resolver.class)
interface TlsTests {
    @Test
    default void serverCertificateForAnotherHostIsRejected(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        TestKeyPair client = TestKeyPair.named("all");
        // The host of the URL must match, not the address to which it resolves.
        TestKeyPair server = TestKeyPair.named("elsewhere", "dns:elsewhere.example,ip:127.0.0.1");
        TestPeer a = network.openPeer(Options.of(1).with(client.createTlsConfig(true, server)));
        TestPeer b = network.openPeer(Options.of(2).with(server.createTlsConfig(true, client)));
        a.transport.putPeer(b.asPeer());
        assertCannotReach(a, b);
        a.transport.putPeer(new Peer(2, List.of("https://127.0.0.1:" + b.address().getPort())));
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    default void untrustedServerIsRejected(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        var serverTls = TestKeyPair.named("other").createTlsConfig(false, TestKeyPair.named("all"));
        TestPeer a = network.openPeer(Options.of(1).with(new ReloadableTls()));
        TestPeer b = network.openPeer(Options.of(2).with(serverTls));
        a.transport.putPeer(b.asPeer());
        assertCannotReach(a, b);
    }

    @Test
    default void newConnectionsUseRenewedCertificates(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        var clientTls = new ReloadableTls();
        var serverTls = new ReloadableTls();
        TestPeer a = network.openPeer(Options.of(1).with(clientTls));
        TestPeer b = network.openPeer(Options.of(2).with(serverTls));
        FaultyLink link = network.connectThroughLink(a, b);
        serverTls.renew();
        link.dropConnections();
        assertCannotReach(a, b);
        clientTls.renew();
        sendUntilDelivered(a, b, encode(1));
    }

    @Test
    default void connectionsFailWhileKeyIsUnreadable(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        var clientTls = new ReloadableTls();
        var serverTls = new ReloadableTls();
        TestPeer a = network.openPeer(Options.of(1).with(clientTls));
        TestPeer b = network.openPeer(Options.of(2).with(serverTls));
        FaultyLink link = network.connectThroughLink(a, b);
        for (ReloadableTls tls : List.of(serverTls, clientTls)) {
            tls.unreadable = true;
            link.dropConnections();
            assertCannotReach(a, b);
            tls.unreadable = false;
            sendUntilDelivered(a, b, encode(System.nanoTime()));
        }
    }

    @Test
    default void onlyConfiguredProtocolVersionsAreEnabled(TestNetwork network) throws Exception {
        assertIncompatible(
                network,
                client -> client.setProtocols(new String[] {"TLSv1.2"}),
                server -> server.setProtocols(new String[] {"TLSv1.3"}));
    }

    @Test
    default void onlyConfiguredCipherSuitesAreEnabled(TestNetwork network) throws Exception {
        assertIncompatible(
                network,
                client -> client.setCipherSuites(new String[] {"TLS_AES_128_GCM_SHA256"}),
                server -> server.setCipherSuites(new String[] {"TLS_AES_256_GCM_SHA384"}));
    }

    private static void assertIncompatible(
            TestNetwork network, Consumer<SSLParameters> client, Consumer<SSLParameters> server)
            throws Exception {
        assumeTrue(network.plugin.supportsTls());
        var clientTls = new ReloadableTls();
        var serverTls = new ReloadableTls();
        clientTls.restriction = client;
        serverTls.restriction = server;
        TestPeer a = network.openPeer(Options.of(1).with(clientTls));
        TestPeer b = network.openPeer(Options.of(2).with(serverTls));
        a.transport.putPeer(b.asPeer());
        assertCannotReach(a, b);
    }

    @Test
    default void httpsUrlIsNeverDialedInPlaintext(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        TestPeer b = network.openPeer(2);
        for (Options options : List.of(Options.of(1), Options.of(3).with(new ReloadableTls()))) {
            TestPeer a = network.openPeer(options);
            a.transport.putPeer(new Peer(2, List.of("https://localhost:" + b.address().getPort())));
            assertCannotReach(a, b);
        }
    }

    @Test
    default void tlsIsSelectedPerAddress(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        var listeners =
                new TestPeer.Listeners(List.of(TestPeer.ANY_PORT, TestPeer.ANY_PORT), List.of());
        TestPeer a = network.openPeer(Options.of(1).with(new ReloadableTls()));
        TestPeer b = network.openPeer(Options.of(2).with(new ReloadableTls()).with(listeners));
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(1));
        TestPeer c = network.openPeer(Options.of(3).with(new ReloadableTls()));
        c.transport.putPeer(new Peer(2, List.of(url(b.transport.addresses().getLast()))));
        sendUntilDelivered(c, b, encode(2));
    }

    /** The server accepts Raft messages on these connections. */
    @Test
    default void httpFallbackRequiresClientCertificate(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        TestPeer b =
                network.openPatientPeer(
                        Options.of(2).with(new ReloadableTls()).with(TestSockets::echo));
        assertFalse(isEchoed(network.openSocket(b), TIMEOUT_SECONDS), "served plaintext HTTP");
        for (String name : List.of("all", "other")) {
            SSLContext context =
                    TestKeyPair.named(name)
                            .createTlsConfig(true, TestKeyPair.named("all"))
                            .client();
            Socket socket =
                    context.getSocketFactory()
                            .createSocket(
                                    network.openSocket(b),
                                    "localhost",
                                    b.address().getPort(),
                                    true);
            assertEquals(
                    name.equals("all"),
                    isEchoed(socket, TIMEOUT_SECONDS),
                    "exactly the trusted client must be served");
        }
    }
}
