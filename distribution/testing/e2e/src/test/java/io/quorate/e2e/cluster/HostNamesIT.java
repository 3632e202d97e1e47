package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Tests host names and DNS changes that Go handles and the JDK, by default, does not. */
@Tag("nightly")
final class HostNamesIT {
    @RegisterExtension static final Members CLASS_MEMBERS = Members.perClass();
    @RegisterExtension final Members members = Members.perTest();

    private static Certificates sharedCertificates;

    private static synchronized Certificates sharedCertificates() throws Exception {
        if (sharedCertificates == null) {
            sharedCertificates = new Certificates(CLASS_MEMBERS.newDirectory("keys"));
            sharedCertificates.issueForDnsNames("member", "stack_etcd1", "stack_etcd2.example");
        }
        return sharedCertificates;
    }

    /** The CA is configured only through SSL_CERT_FILE. */
    @ParameterizedTest
    @ValueSource(strings = {"tcp", "http2", "rafthttp"})
    void clusterFormsOverTlsWithUnderscoresUpperCaseAndTrailingDot(String transport)
            throws Exception {
        Certificates certificates = sharedCertificates();
        Path hostsFile = members.newDirectory("dns").resolve("hosts");
        Files.writeString(hostsFile, "127.0.0.1 stack_etcd1 stack_etcd2.example localhost\n");
        Map<String, String> environment =
                Map.of(
                        "QUORATE_JAVA_OPTS",
                        hostsOption(hostsFile),
                        "SSL_CERT_FILE",
                        certificates.ca());
        Member a = members.create("a", Binaries.quorate()).asClusterMember().withTls();
        Member b = members.create("b", Binaries.quorate()).asClusterMember().withTls();
        String urlOfA = "https://stack_etcd1:" + a.peerPort();
        String urlOfB = "https://STACK_etcd2.example.:" + b.peerPort();
        List<CompletableFuture<String>> ready = List.of(a.whenReady(), b.whenReady());
        for (Member member : List.of(a, b)) {
            environment.forEach(member::withEnv);
            member.addFlags("--name", member.name(), "--transport", transport)
                    .addFlags("--initial-cluster", "a=" + urlOfA + ",b=" + urlOfB)
                    .addFlags("--initial-advertise-peer-urls", member == a ? urlOfA : urlOfB)
                    .addFlags(
                            "--cert-file",
                            certificates.certificate("member"),
                            "--key-file",
                            certificates.key("member"))
                    .addFlags("--peer-cert-file", certificates.certificate("member"))
                    .addFlags(
                            "--peer-key-file",
                            certificates.key("member"),
                            "--peer-client-cert-auth")
                    .addFlags("--enable-v2=" + transport.equals("tcp"))
                    .launch();
        }
        a.await(ready.getFirst());
        b.await(ready.getLast());
        if (!transport.equals("tcp")) return;

        String authority = "stack_etcd1:" + a.clientPort();
        Exec.Result put =
                Exec.run(
                        List.of(
                                Binaries.quorateEtcdctl().toString(),
                                "--endpoints=https://" + authority,
                                "--dial-timeout=60s",
                                "--command-timeout=60s",
                                "put",
                                "k",
                                "v"),
                        environment,
                        "");
        assertEquals("OK\n", put.stdout(), put::stderr);
        // Like Go, curl sends the name in SNI and in the Host header.
        for (String version : List.of("--http1.1", "--http2")) {
            List<String> curlCommand =
                    new ArrayList<>(List.of("curl", "-fsS", version, "--noproxy", "*"));
            curlCommand.addAll(
                    List.of("--cacert", certificates.ca(), "--resolve", authority + ":127.0.0.1"));
            for (String path : List.of("/version", "/metrics", "/v2/members")) {
                curlCommand.add("https://" + authority + path);
            }
            curlCommand.add("--fail-early");
            Exec.Result responses = Exec.run(curlCommand, Map.of(), "");
            assertEquals(0, responses.exitCode(), responses::stderr);
            assertTrue(responses.stdout().contains(urlOfB), responses::stdout);
        }
        assertLeaseRenewalAndV2WriteSucceed(List.of(a, b), environment);
    }

    /** One of the members is a follower, which forwards the renewal to the leader's peer URL. */
    private static void assertLeaseRenewalAndV2WriteSucceed(
            List<Member> clusterMembers, Map<String, String> environment) throws Exception {
        post(clusterMembers.getFirst(), "/v3/lease/grant", "{\"ID\":7,\"TTL\":600}");
        for (Member member : clusterMembers) {
            String keepAliveResponse = post(member, "/v3/lease/keepalive", "{\"ID\":7}");
            assertTrue(keepAliveResponse.contains("\"TTL\":\"600\""), keepAliveResponse);
        }
        Map<String, String> v2Environment = new HashMap<>(environment);
        v2Environment.put("ETCDCTL_API", "2");
        List<String> setCommand =
                new ArrayList<>(List.of(Binaries.quorateEtcdctl().toString(), "--no-sync"));
        setCommand.add("--endpoints=https://stack_etcd1:" + clusterMembers.getFirst().clientPort());
        setCommand.addAll(List.of("--timeout=60s", "--total-timeout=60s", "set", "k", "v"));
        Exec.Result setResult = Exec.run(setCommand, v2Environment, "");
        assertEquals("v\n", setResult.stdout(), setResult::stderr);
    }

    private static String post(Member member, String path, String json) throws Exception {
        String authority = "stack_etcd1:" + member.clientPort();
        List<String> curlCommand =
                new ArrayList<>(List.of("curl", "-sS", "--noproxy", "*", "-d", json));
        curlCommand.addAll(
                List.of(
                        "--cacert",
                        sharedCertificates().ca(),
                        "--resolve",
                        authority + ":127.0.0.1"));
        curlCommand.add("https://" + authority + path);
        return Exec.run(curlCommand, Map.of(), "").output();
    }

    /**
     * The gateway dials once per client connection, so a cached DNS result would send the second
     * connection to the old address.
     */
    @Test
    void gatewayResolvesTheEndpointForEachConnection() throws Exception {
        Path hostsFile = members.newDirectory("dns").resolve("hosts");
        int port = Member.freePort();
        int gatewayPort = Member.freePort();
        Files.writeString(hostsFile, "127.0.0.2 etcd_1\n");
        ProcessBuilder builder =
                new ProcessBuilder(
                        Binaries.quorate().toString(),
                        "gateway",
                        "start",
                        "--listen-addr=127.0.0.1:" + gatewayPort,
                        "--endpoints=http://etcd_1:" + port);
        builder.environment().put("QUORATE_JAVA_OPTS", hostsOption(hostsFile));
        Process gateway = builder.redirectErrorStream(true).start();
        try (ServerSocket oldAddressListener = listen("127.0.0.2", port);
                ServerSocket newAddressListener = listen("127.0.0.3", port)) {
            assertTrue(gateway.inputReader().lines().anyMatch(l -> l.contains("ready to proxy")));
            try (var _ = new Socket("127.0.0.1", gatewayPort)) {
                oldAddressListener.accept().close();
            }
            Files.writeString(hostsFile, "127.0.0.3 etcd_1\n");
            try (var _ = new Socket("127.0.0.1", gatewayPort)) {
                newAddressListener.accept().close();
            }
        } finally {
            gateway.destroyForcibly().waitFor();
        }
    }

    @Test
    void memberDialsNewPeerAddressOnReconnect() throws Exception {
        Path hostsFile = members.newDirectory("dns").resolve("hosts");
        int port = Member.freePort();
        Files.writeString(hostsFile, "127.0.0.2 etcd_b\n");
        Member a = members.create("a", Binaries.quorate()).asClusterMember();
        a.withEnv("QUORATE_JAVA_OPTS", hostsOption(hostsFile))
                .addFlags("--name", "a")
                .addFlags("--initial-cluster", "a=" + a.peerUrl() + ",b=http://etcd_b:" + port);
        try (ServerSocket oldAddressListener = listen("127.0.0.2", port);
                ServerSocket newAddressListener = listen("127.0.0.3", port)) {
            a.launch();
            try (var _ = acceptRaftConnection(oldAddressListener)) {
                Files.writeString(hostsFile, "127.0.0.3 etcd_b\n");
            }
            acceptRaftConnection(newAddressListener).close();

            oldAddressListener.setSoTimeout(1);
            // One attempt may have timed out and been repeated while the file was written.
            assertThrows(
                    SocketTimeoutException.class,
                    () -> {
                        for (int i = 0; i < 2; i++) {
                            acceptRaftConnection(oldAddressListener).close();
                        }
                    });
        }
    }

    /** Accepts the next connection that is not an HTTP request for the peer's version. */
    private static Socket acceptRaftConnection(ServerSocket listener) throws IOException {
        while (true) {
            Socket socket = listener.accept();
            if (socket.getInputStream().read() != 'G') return socket;
            socket.close();
        }
    }

    private static ServerSocket listen(String address, int port) throws IOException {
        ServerSocket listener = new ServerSocket(port, 100, InetAddress.ofLiteral(address));
        listener.setSoTimeout(120_000);
        return listener;
    }

    private static String hostsOption(Path hostsFile) {
        return "-Djdk.net.hosts.file=" + hostsFile;
    }
}
