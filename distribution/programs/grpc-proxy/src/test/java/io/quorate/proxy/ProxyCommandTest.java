package io.quorate.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.dns.testing.FakeNameServer;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.Terminal;
import io.quorate.proxy.UpstreamMember.ClientListener;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;

/** Tests the flag handling of {@code etcd grpc-proxy start}. */
@Timeout(120)
final class ProxyCommandTest {
    private static final String DNS_SERVER_PROPERTY = "dns.server";

    /** A certificate with CN=alice that is valid for 100 years. */
    private static final String CERTIFICATE_WITH_COMMON_NAME =
            """
            -----BEGIN CERTIFICATE-----
            MIIBdzCCAR2gAwIBAgIUQb9gpVwRtKx3axJ0r1/0Kpcq/AwwCgYIKoZIzj0EAwIw
            EDEOMAwGA1UEAwwFYWxpY2UwIBcNMjYxMjIwMDYxMzQ1WhgPMjEyNjExMjYwNjEz
            NDVaMBAxDjAMBgNVBAMMBWFsaWNlMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
            cBxNtvDwqqj+6BHd6wvubfEl5QZwyDz3NbK8pzgDmytmt9/4XpAZHD6tT5DTej5u
            oYwtiUEcf9p3nFcHRLyqRaNTMFEwHQYDVR0OBBYEFFNW32XmxmOjDvJ65+/d6cly
            ftNuMB8GA1UdIwQYMBaAFFNW32XmxmOjDvJ65+/d6clyftNuMA8GA1UdEwEB/wQF
            MAMBAf8wCgYIKoZIzj0EAwIDSAAwRQIgZ62SJDGAjV2Vfrs6nYcqwtuCKbVtzcCF
            CtiCHYAH48QCIQCsGbMr7hdX43bN7O1uHp5Rda5Gxp+HmmXmtQkwYnNcsw==
            -----END CERTIFICATE-----
            """;

    @TempDir private Path directory;

    private static String startupError(String... flags) {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Terminal terminal =
                new Terminal(InputStream.nullInputStream(), new ByteArrayOutputStream(), err);
        List<String> args = new ArrayList<>(List.of("grpc-proxy", "start"));
        args.addAll(List.of(flags));
        assertEquals(1, new ProxyCommand(terminal, (_, _) -> {}, () -> {}).run(args));
        return err.toString(StandardCharsets.UTF_8).lines().findFirst().orElse("");
    }

    @ParameterizedTest
    @Tag("GP-19")
    @CsvSource(
            delimiter = '|',
            value = {
                "--resolver-prefix=p | invalid resolver-ttl 0",
                "--plugins-dir=absent | --plugins-dir=absent is not a directory",
                "--resolver-ttl=5 | invalid resolver-prefix \"\"",
                "--resolver-prefix=p --resolver-ttl=5 --advertise-client-url= | invalid"
                        + " advertise-client-url \"\"",
                "--auto-tls --self-signed-cert-validity=0 | selfSignedCertValidity is invalid,it"
                        + " should be greater than 0",
                "--tls-min-version=TLS1.1 | tls-min-version is invalid: unexpected TLS version"
                        + " \"TLS1.1\" (must be one of: TLS1.2, TLS1.3)",
                "--tls-min-version=TLS1.3 --tls-max-version=TLS1.2 | min version (TLS1.3) is"
                        + " greater than max version (TLS1.2)",
                "--cert-file=c | KeyFile and CertFile must both be present[key: , cert: c]",
                "--cacert=/none | open /none: no such file or directory",
                "--experimental-leasing-prefix=p | --experimental-leasing-prefix is not supported;"
                        + " remove the flag",
                "--bogus | Error: unknown flag: --bogus",
            })
    void invalidFlagsAreRejectedWithEtcdMessages(String flags, String error) {
        assertEquals(error, startupError(flags.split(" ")));
    }

    @Test
    @Tag("GP-12")
    void clientCertificateWithCommonNameIsRejected() throws Exception {
        Path certificate = directory.resolve("named.pem");
        Files.writeString(certificate, CERTIFICATE_WITH_COMMON_NAME);
        String error =
                startupError("--cert", certificate.toString(), "--key", certificate.toString());
        assertTrue(
                error.startsWith("cert has non empty Common Name (alice): " + certificate), error);
    }

    @Test
    void reloadedCertificateWithCommonNameIsNeverPresented() throws Exception {
        var ca = new Certificates(directory);
        ca.issueForJdk("member");
        ca.issueForHosts("proxy", "O=proxies");
        ProxyConfig config =
                parseConfig(
                        "--cacert=" + ca.ca(),
                        "--cert=" + ca.certificate("proxy"),
                        "--key=" + ca.key("proxy"));
        ClientTlsConfig tls = config.upstream().client().tls().orElseThrow();

        ca.issueForHosts("proxy", "O=renewed");
        assertEquals("O=renewed", presentedSubject(tls, ca));
        ca.issueForHosts("proxy", "CN=root");
        String error = presentedSubject(tls, ca);
        assertTrue(error.contains("cert has non empty Common Name (root)"), error);
    }

    /** Returns the subject that a new client presents, or why it does not connect. */
    private static String presentedSubject(ClientTlsConfig tls, Certificates ca) throws Exception {
        var sockets = ca.sslContext("member").getServerSocketFactory();
        try (var server = sockets.createServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Client client =
                        Client.connect(
                                ClientConfig.builder()
                                        .endpoints("https://127.0.0.1:" + server.getLocalPort())
                                        .connectTimeout(Duration.ofMinutes(1))
                                        .tls(tls)
                                        .build())) {
            var failure = new CompletableFuture<String>();
            client.onConnectionFailure(e -> failure.complete(e.getMessage()));
            var _ = client.callAsync(KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance());
            try (var socket = (SSLSocket) server.accept()) {
                SSLParameters parameters = socket.getSSLParameters();
                parameters.setNeedClientAuth(true);
                parameters.setApplicationProtocols(new String[] {"h2"});
                socket.setSSLParameters(parameters);
                return socket.getSession().getPeerPrincipal().getName();
            } catch (SSLPeerUnverifiedException closed) {
                return failure.join();
            }
        }
    }

    @Test
    @Tag("GP-02")
    void discoversMembersFromSrvRecords() throws Exception {
        String srvName = "_etcd-client._tcp.example.test";
        var records =
                Map.of(srvName, List.of(new FakeNameServer.Service(0, 0, 2379, "m1.example.test")));
        try (FakeNameServer server = new FakeNameServer(records)) {
            System.setProperty(DNS_SERVER_PROPERTY, "127.0.0.1:" + server.port());
            assertEquals(
                    "example.test has no secure SRV records; use --insecure-discovery to accept"
                            + " insecure ones, or set --endpoints",
                    startupError("--discovery-srv=example.test"));
            ProxyConfig config =
                    parseConfig("--discovery-srv=example.test", "--insecure-discovery");
            assertEquals(
                    List.of("http://m1.example.test:2379"), config.upstream().client().endpoints());
        } finally {
            System.clearProperty(DNS_SERVER_PROPERTY);
        }
    }

    @Test
    @Tag("SD-47")
    void endpointsDefaultToTheClientPort() throws Exception {
        ProxyConfig config = parseConfig("--endpoints=a.example,https://b/,[::1],c:7,unix:///d");
        assertEquals(
                List.of("a.example:2379", "https://b:2379/", "[::1]:2379", "c:7", "unix:///d"),
                config.upstream().client().endpoints());
    }

    @Test
    @Tag("GP-03")
    void flagsAreMappedToConfig() throws Exception {
        ProxyConfig config =
                parseConfig(
                        "--namespace=n/",
                        "--experimental-serializable-ordering",
                        "--experimental-enable-grpc-logging",
                        "--resolver-prefix=p",
                        "--resolver-ttl=60",
                        "--advertise-client-url=here:1",
                        "--enable-pprof",
                        "--debug");
        assertEquals("n/", config.upstream().namespace());
        assertTrue(config.upstream().monotonicReads());
        assertTrue(config.listener().logRequests());
        assertEquals("here:1", config.advertisedAddress());
        assertEquals(Optional.of(new ProxyConfig.Registry("p", 60)), config.registry());
    }

    @Test
    @Tag("GP-01")
    @Tag("GP-02")
    void connectionFlagsConfigureListenerAndUpstreamSeparately() throws Exception {
        ProxyConfig config =
                parseConfig(
                        "--grpc-keepalive-min-time=1s",
                        "--grpc-keepalive-interval=2s",
                        "--grpc-keepalive-timeout=3s",
                        "--max-concurrent-streams=4",
                        "--endpoints-auto-sync-interval=5s",
                        "--dial-keepalive-time=16s",
                        "--dial-keepalive-timeout=7s",
                        "--permit-without-stream",
                        "--max-send-bytes=8",
                        "--max-recv-bytes=9");
        var listener = config.listener().connections();
        assertEquals("http://127.0.0.1:23790", config.listener().listen().text());
        assertEquals(Duration.ofSeconds(1), listener.permitKeepAliveTime());
        assertEquals(Duration.ofSeconds(2), listener.keepAliveInterval());
        assertEquals(Duration.ofSeconds(3), listener.keepAliveTimeout());
        assertEquals(4, listener.maxConcurrentStreams());
        var upstream = config.upstream().client();
        assertEquals(Duration.ofSeconds(5), config.upstream().syncInterval());
        assertEquals(Duration.ofSeconds(16), upstream.keepAliveInterval());
        assertEquals(Duration.ofSeconds(7), upstream.keepAliveTimeout());
        assertTrue(upstream.keepAliveWithoutCalls());
        assertEquals(8, upstream.maxSendBytes());
        assertEquals(9, upstream.maxReceiveBytes());
    }

    /** One proxy serves TLS, both to a client and to a second proxy in front of it. */
    @Test
    @Tag("GP-01")
    @Tag("GP-13")
    @Tag("GP-15")
    @Tag("GP-02")
    void proxyTerminatesAndOriginatesTls() throws Exception {
        try (UpstreamMember member = new UpstreamMember();
                ClientListener listener = member.openListener();
                GrpcProxy tlsProxy =
                        startProxy(
                                "--listen-addr=127.0.0.1:0",
                                "--endpoints=" + listener.endpoint(),
                                "--auto-tls",
                                "--data-dir=" + directory)) {
            Path certificate = directory.resolve("fixtures/proxy/cert.pem");
            try (GrpcProxy plaintextProxy =
                            startProxy(
                                    "--listen-addr=127.0.0.1:0",
                                    "--endpoints=" + tlsProxy.address().text(),
                                    "--cacert=" + certificate);
                    Client plaintextClient =
                            UpstreamMember.connectClient(plaintextProxy.address().text());
                    Client tlsClient =
                            Client.connect(
                                    ClientConfig.builder()
                                            .endpoints(tlsProxy.address().text())
                                            .tls(ClientTlsConfig.forCaFile(certificate))
                                            .build())) {
                assertEquals("https", tlsProxy.address().scheme());
                String body = httpsGet(tlsProxy.address().text() + "/proxy/metrics", certificate);
                assertTrue(body.contains("\netcd_grpc_proxy_"), body);
                plaintextClient.kv().put("a", "b");
                assertEquals(
                        Optional.of("b"),
                        tlsClient.kv().get("a").map(kv -> kv.getValue().toStringUtf8()));
            }
        }
    }

    /** Fetches a URL over HTTP/1.1, like {@code curl --http1.1}. */
    private static String httpsGet(String url, Path trustedCertificate) throws Exception {
        var connection = (HttpsURLConnection) URI.create(url).toURL().openConnection();
        connection.setSSLSocketFactory(
                ClientTlsConfig.forCaFile(trustedCertificate).context().getSocketFactory());
        try (InputStream body = connection.getInputStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static GrpcProxy startProxy(String... flags) throws Exception {
        return GrpcProxy.start(parseConfig(flags));
    }

    private static ProxyConfig parseConfig(String... flags) throws Exception {
        return ProxyFlags.toConfig(FlagValues.parse(List.of(ProxyFlags.ALL), List.of(flags)));
    }
}
