package io.quorate.engine.server.network;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_STATE;
import static io.quorate.engine.settings.ClusteringSettings.STRICT_RECONFIG_CHECK;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;
import static io.quorate.engine.settings.SecuritySettings.AUTO_TLS;
import static io.quorate.engine.settings.SecuritySettings.PEER_AUTO_TLS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.ChannelSocket;
import io.quorate.engine.server.ClusterTestBase;
import io.quorate.engine.server.FreePorts;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.TestConfigs;
import io.quorate.engine.server.config.ServerConfig;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocket;

/** Tests members with TLS on their client and peer listeners. */
@Tag("ci")
final class ServerTlsIT extends ClusterTestBase {
    private final List<LiveMember> servers = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "http2"})
    @Tag("TL-04")
    @Tag("TL-07")
    @Tag("TL-08")
    @Tag("DD-02")
    @Tag("FL-62")
    @Tag("FL-69")
    @Tag("SD-10")
    void autoTlsClusterBootstrapsAndAcceptsNewMember(String transport) throws Exception {
        for (String name : List.of("a", "b", "c")) peerUrlsByName.put(name, reserveUrl("https"));
        for (String name : List.copyOf(peerUrlsByName.keySet())) start(name, false, transport);
        for (LiveMember server : servers) server.awaitReady();
        try (Client client = connect("a", servers.get(0))) {
            retryChange(() -> client.kv().put("key", "value"));
            peerUrlsByName.put("d", reserveUrl("https"));
            List<String> urls = List.of(peerUrlsByName.get("d").text());
            retryChange(() -> client.cluster().add(urls, true));
        }
        // The joining member also fetches the member list over TLS.
        LiveMember joinedMember = start("d", true, transport).awaitReady();
        promoteViaFollower(joinedMember.id());
        try (Client client = connect("d", joinedMember)) {
            // The linearizable read ensures that this member has applied its promotion.
            assertEquals("value", client.kv().get("key").get().getValue().toStringUtf8());
            assertFalse(joinedMember.node().maintenance().status().learner());
        }
        String body = httpsGet("a", servers.get(0).clientUrl(), "/version");
        assertTrue(body.startsWith("{\"etcdserver\":\""), body);
        for (String file :
                List.of("peer/cert.pem", "peer/key.pem", "client/cert.pem", "client/key.pem")) {
            assertTrue(Files.exists(directory.resolve("a/fixtures").resolve(file)), file);
        }
    }

    /** This test takes 12 seconds, because it waits for the handshake timeout. */
    @Test
    @Tag("TL-18")
    @Tag("T30")
    void stalledHandshakeTimesOutButEstablishedConnectionStaysOpen(@TempDir Path socketDir)
            throws Exception {
        peerUrlsByName.put("a", reserveUrl("https"));
        Path file = socketDir.resolve("a");
        String urls = "https://127.0.0.1:0,unixs://" + file;
        LiveMember server = start(config("a", false, "tcp", urls, true)).awaitReady();
        MemberUrl url = server.clientUrl();
        Path trustedCertFile = directory.resolve("a/fixtures/client/cert.pem");
        // The server starts the timeout when it accepts a connection.
        long start = System.nanoTime();
        try (SSLSocket establishedSocket =
                        (SSLSocket)
                                ClientTlsConfig.forCaFile(trustedCertFile)
                                        .context()
                                        .getSocketFactory()
                                        .createSocket(url.host(), url.port());
                Socket client = new Socket(url.host(), url.port());
                Socket unixSocket =
                        new ChannelSocket(SocketChannel.open(UnixDomainSocketAddress.of(file)));
                Socket peer = new Socket("127.0.0.1", peerUrlsByName.get("a").port())) {
            establishedSocket.startHandshake();
            // The start of a TLS record whose remainder never arrives.
            client.getOutputStream().write(new byte[] {22, 3, 1, 2, 0, 1});
            for (Socket stalledSocket : List.of(client, unixSocket, peer)) {
                stalledSocket.setSoTimeout(60_000);
                assertClosedByServer(stalledSocket);
            }
            // The established connection is older than the ones that timed out. A client may need
            // all of etcd's ten seconds.
            assertTrue(System.nanoTime() - start > TimeUnit.SECONDS.toNanos(11));
            establishedSocket.setSoTimeout(60_000);
            establishedSocket
                    .getOutputStream()
                    .write(
                            "GET /version HTTP/1.1\r\nHost: a\r\n\r\n"
                                    .getBytes(StandardCharsets.UTF_8));
            String response =
                    new String(
                            establishedSocket.getInputStream().readNBytes(15),
                            StandardCharsets.UTF_8);
            assertEquals("HTTP/1.1 200 OK", response);
        }
    }

    /**
     * Asserts that a read ends with end of stream or a connection reset, rather than with a read
     * timeout.
     */
    private static void assertClosedByServer(Socket socket) throws IOException {
        try {
            socket.getInputStream().readAllBytes();
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException reset) {
            // The server closed the socket with unread data.
        }
    }

    @Test
    @Tag("TL-01")
    void tlsUrlWithoutCertificateFailsStart() throws Exception {
        peerUrlsByName.put("a", reserveUrl("https"));
        ConfigException peerError =
                assertThrows(
                        ConfigException.class,
                        () -> start(config("a", false, "tcp", "http", false)));
        assertTrue(
                peerError
                        .getMessage()
                        .startsWith(
                                "cannot listen on TLS for "
                                        + peerUrlsByName.get("a").hostPort()
                                        + ": KeyFile and CertFile are not presented"),
                peerError.getMessage());
        peerUrlsByName.put("a", reserveUrl("http"));
        ConfigException clientError =
                assertThrows(
                        ConfigException.class,
                        () -> start(config("a", false, "tcp", "https", false)));
        assertEquals(
                "TLS key/cert (--cert-file, --key-file) must be provided for client url"
                        + " https://127.0.0.1:0 with HTTPS scheme",
                clientError.getMessage());
    }

    /** Promotes a learner through a follower, which forwards the request to the leader over TLS. */
    private void promoteViaFollower(long learnerId) {
        List<String> names = List.of("a", "b", "c");
        int followerIndex = servers.get(0).node().cluster().leader() == servers.get(0).id() ? 1 : 0;
        try (Client client = connect(names.get(followerIndex), servers.get(followerIndex))) {
            retryChange(() -> client.cluster().promote(learnerId));
        }
    }

    private LiveMember start(String name, boolean joinExisting, String transport) {
        LiveMember server = start(config(name, joinExisting, transport, "https", true));
        servers.add(server);
        return server;
    }

    private Client connect(String name, LiveMember server) {
        Path trustedCertFile = directory.resolve(name + "/fixtures/client/cert.pem");
        return Client.connect(
                ClientConfig.builder()
                        .endpoints(server.clientUrl().text())
                        .tls(ClientTlsConfig.forCaFile(trustedCertFile))
                        .build());
    }

    private String httpsGet(String name, MemberUrl url, String path) throws Exception {
        Path trustedCertFile = directory.resolve(name + "/fixtures/client/cert.pem");
        HttpsURLConnection connection =
                (HttpsURLConnection) URI.create(url.text() + path).toURL().openConnection();
        connection.setSSLSocketFactory(
                ClientTlsConfig.forCaFile(trustedCertFile).context().getSocketFactory());
        try (InputStream in = connection.getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static MemberUrl reserveUrl(String scheme) throws IOException {
        return MemberUrl.parse(scheme + "://127.0.0.1:" + FreePorts.next());
    }

    private ServerConfig config(
            String name,
            boolean joinExisting,
            String transport,
            String clientUrlsOrScheme,
            boolean autoTls) {
        String clientUrls =
                clientUrlsOrScheme.contains(":")
                        ? clientUrlsOrScheme
                        : clientUrlsOrScheme + "://127.0.0.1:0";
        return TestConfigs.member(name, directory.resolve(name), peerUrlsByName)
                .with(LISTEN_CLIENT_URLS, clientUrls)
                .with(ADVERTISE_CLIENT_URLS, clientUrls)
                .with(INITIAL_CLUSTER_STATE, joinExisting ? "existing" : "new")
                .with(TRANSPORT, transport)
                .with(STRICT_RECONFIG_CHECK, false)
                .with(AUTO_TLS, autoTls)
                .with(PEER_AUTO_TLS, autoTls);
    }
}
