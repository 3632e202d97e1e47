package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Compares Unix domain sockets, separate HTTP ports and port reuse with etcd. */
@Tag("nightly")
final class ListenAddressIT {
    @RegisterExtension final Members members = Members.perTest();

    /** Not under the build directory, because socket paths have a short length limit. */
    @TempDir Path socketDirectory;

    /** Returns both server binaries by name. */
    private static Map<String, Path> serverBinaries() {
        return Map.of("etcd", Binaries.etcd37(), "quorate", Binaries.quorate());
    }

    @Test
    @Tag("HT-24")
    @Tag("CT-11")
    void servesClientsOnUnixSocket() throws Exception {
        for (var server : serverBinaries().entrySet()) {
            Path socketFile = socketDirectory.resolve(server.getKey());
            // Simulates a stale socket file left by a killed process.
            Files.createFile(socketFile);
            String url = "unix://" + socketFile;
            Member member =
                    members.start(
                            server.getKey(),
                            server.getValue(),
                            "--listen-client-urls=" + url,
                            "--advertise-client-urls=" + url);
            assertSameEtcdctlOutput(List.of("--endpoints=" + url));
            assertTrue(
                    getVersionOverSocket(socketFile).startsWith("HTTP/1.1 200 OK\r\n"),
                    server::getKey);
            member.stop();
            assertFalse(Files.exists(socketFile), server::getKey);
        }
    }

    @Test
    @Tag("TL-17")
    @Tag("HT-24")
    void servesMutualTlsOnUnixSocket() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("server");
        certificates.issue("client");
        for (var server : serverBinaries().entrySet()) {
            // The socket's file name is the host name that the certificate must match.
            Path directory = Files.createDirectory(socketDirectory.resolve(server.getKey()));
            Path socketFile = directory.resolve("localhost");
            String url = "unixs://" + socketFile;
            Member member =
                    members.start(
                            server.getKey(),
                            server.getValue(),
                            "--listen-client-urls=" + url,
                            "--advertise-client-urls=" + url,
                            "--cert-file=" + certificates.certificate("server"),
                            "--key-file=" + certificates.key("server"),
                            "--client-cert-auth",
                            "--trusted-ca-file=" + certificates.ca());
            String caFlag = "--cacert=" + certificates.ca();
            assertSameEtcdctlOutput(
                    List.of(
                            "--endpoints=" + url,
                            caFlag,
                            "--cert=" + certificates.certificate("client"),
                            "--key=" + certificates.key("client")));
            for (Path etcdctlBinary : List.of(Binaries.etcdctl37(), Binaries.quorateEtcdctl())) {
                // Both etcdctl binaries retry until their timeout.
                List<String> flagsWithoutCertificate = List.of("--endpoints=" + url, caFlag);
                Exec.Result rejected =
                        runEtcdctl(
                                etcdctlBinary,
                                flagsWithoutCertificate,
                                "get",
                                "key",
                                "--command-timeout=2s");
                assertEquals(1, rejected.exitCode(), rejected::stderr);
            }
            member.awaitLog("rejected connection on client endpoint");
            member.awaitLog("serving client traffic securely");
            member.stop();
            assertFalse(Files.exists(socketFile), server::getKey);
        }
    }

    /** As over TCP, a client without a token is authenticated by its certificate's Common Name. */
    @Test
    @Tag("TL-17")
    @Tag("SE-104")
    void clientCertificateAuthenticatesUserOnUnixSocket() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("localhost");
        certificates.issue("alice");
        List<String> outputs = new ArrayList<>();
        for (var server : serverBinaries().entrySet()) {
            Path socketFile =
                    Files.createDirectory(socketDirectory.resolve(server.getKey()))
                            .resolve("localhost");
            String url = "unixs://" + socketFile;
            members.start(
                    server.getKey(),
                    server.getValue(),
                    "--listen-client-urls=" + url,
                    "--advertise-client-urls=" + url,
                    "--cert-file=" + certificates.certificate("localhost"),
                    "--key-file=" + certificates.key("localhost"),
                    "--client-cert-auth",
                    "--trusted-ca-file=" + certificates.ca());
            List<String> aliceFlags =
                    List.of(
                            "--endpoints=" + url,
                            "--cacert=" + certificates.ca(),
                            "--cert=" + certificates.certificate("alice"),
                            "--key=" + certificates.key("alice"));
            List<String> rootFlags = new ArrayList<>(aliceFlags);
            rootFlags.add("--user=root:pw");
            StringBuilder output = new StringBuilder();
            for (String commandLine :
                    List.of(
                            "user add root:pw",
                            "user add alice --no-password",
                            "role add writer",
                            "role grant-permission writer write allowed",
                            "user grant-role alice writer",
                            "auth enable")) {
                runEtcdctl(Binaries.quorateEtcdctl(), aliceFlags, commandLine.split(" ")).output();
            }
            for (Path etcdctlBinary : List.of(Binaries.etcdctl37(), Binaries.quorateEtcdctl())) {
                for (List<String> identityFlags : List.of(aliceFlags, rootFlags)) {
                    for (String commandLine :
                            List.of("put allowed v", "put denied v", "get allowed")) {
                        Exec.Result result =
                                runEtcdctl(etcdctlBinary, identityFlags, commandLine.split(" "));
                        output.append(result.exitCode()).append(result.stdout());
                        output.append(result.stderr().replaceAll("(?m)^\\{.*\\R", ""));
                    }
                }
            }
            outputs.add(output.toString());
        }
        assertTrue(outputs.getFirst().contains("permission denied"), outputs::getFirst);
        assertEquals(outputs.getFirst(), outputs.getLast());
    }

    /** The stale socket file must not prevent a restart, and no temporary files may remain. */
    @Test
    void killedMemberLeavesOnlyItsSocketFile() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("localhost");
        Path tempDirectory = Files.createDirectory(socketDirectory.resolve("tmp"));
        Path socketFile = socketDirectory.resolve("localhost");
        String url = "unixs://" + socketFile;
        Member member =
                members.create(
                        "quorate",
                        Binaries.quorate(),
                        "--listen-client-urls=" + url,
                        "--advertise-client-urls=" + url,
                        "--cert-file=" + certificates.certificate("localhost"),
                        "--key-file=" + certificates.key("localhost"));
        member.withEnv("QUORATE_JAVA_OPTS", "-Djava.io.tmpdir=" + tempDirectory);
        List<String> connectionFlags =
                List.of("--endpoints=" + url, "--cacert=" + certificates.ca());
        for (int attempt = 0; attempt < 2; attempt++) {
            member.start();
            assertEquals(
                    0,
                    runEtcdctl(Binaries.quorateEtcdctl(), connectionFlags, "put", "k", "v")
                            .exitCode());
            try (Stream<Path> leftovers = Files.list(tempDirectory)) {
                assertEquals(List.of(), leftovers.toList());
            }
            member.kill();
        }
        assertTrue(Files.exists(socketFile));
    }

    /** Runs several commands with etcd's and Quorate's etcdctl, and compares their output. */
    private static void assertSameEtcdctlOutput(List<String> connectionFlags) {
        for (List<String> args :
                List.of(
                        List.of("put", "key", "value"),
                        List.of("get", "key"),
                        List.of("member", "list", "-w", "fields"),
                        List.of("snapshot", "save", "/nonexistent/x"),
                        List.of("endpoint", "health"))) {
            List<String> outputs = new ArrayList<>();
            for (Path etcdctlBinary : List.of(Binaries.etcdctl37(), Binaries.quorateEtcdctl())) {
                Exec.Result result =
                        runEtcdctl(etcdctlBinary, connectionFlags, args.toArray(String[]::new));
                assertEquals(
                        args.getFirst().equals("snapshot") ? 5 : 0,
                        result.exitCode(),
                        result::stderr);
                outputs.add(result.stdout().replaceAll("took = [^ \n]*|\"RaftTerm\" : \\d+", ""));
            }
            assertEquals(outputs.get(0), outputs.get(1));
        }
    }

    private static Exec.Result runEtcdctl(
            Path etcdctlBinary, List<String> connectionFlags, String... args) {
        List<String> command = new ArrayList<>(List.of(etcdctlBinary.toString()));
        command.addAll(connectionFlags);
        command.addAll(List.of("--command-timeout=30s", "--dial-timeout=30s"));
        command.addAll(List.of(args));
        return Exec.run(command, Map.of(), "");
    }

    private static String getVersionOverSocket(Path socketFile) throws IOException {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            channel.connect(UnixDomainSocketAddress.of(socketFile));
            channel.write(
                    StandardCharsets.US_ASCII.encode(
                            "GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
            ByteArrayOutputStream response = new ByteArrayOutputStream();
            ByteBuffer buffer = ByteBuffer.allocate(4096);
            while (channel.read(buffer) >= 0) {
                response.write(buffer.array(), 0, buffer.position());
                buffer.clear();
            }
            return response.toString(StandardCharsets.US_ASCII);
        }
    }

    @Test
    @Tag("FL-10")
    void separateHttpPortSplitsGrpcAndHttpTraffic() throws Exception {
        for (var server : serverBinaries().entrySet()) {
            int httpPort = Member.freePort();
            Member member =
                    members.start(
                            server.getKey(),
                            server.getValue(),
                            "--listen-client-http-urls=http://127.0.0.1:" + httpPort);
            List<String> grpcEndpointFlags = List.of("--endpoints=" + member.endpoint());
            List<String> httpEndpointFlags = List.of("--endpoints=127.0.0.1:" + httpPort);
            assertEquals(
                    0,
                    runEtcdctl(Binaries.etcdctl37(), grpcEndpointFlags, "put", "k", "v")
                            .exitCode());
            // etcdctl retries until the timeout.
            String[] putArgs = {"put", "k", "v", "--command-timeout=5s", "--dial-timeout=5s"};
            assertNotEquals(
                    0, runEtcdctl(Binaries.etcdctl37(), httpEndpointFlags, putArgs).exitCode());
            for (String path : List.of("/version", "/health", "/metrics", "/debug/vars")) {
                assertTrue(httpGet(httpPort, path).startsWith("HTTP/1.1 200 OK\r\n"), path);
                // The gRPC port sends no HTTP/1.1 response; etcd sends an HTTP/2 GOAWAY.
                assertFalse(httpGet(member.clientPort(), path).contains("HTTP/1.1"), path);
            }
            String url = "http://127.0.0.1:" + httpPort + "/v3/kv/range";
            List<String> curlCommand = List.of("curl", "-s", url, "-d", "{\"key\":\"aw==\"}");
            String body = Exec.run(curlCommand, Map.of(), "").stdout();
            assertTrue(body.contains("\"value\":\"dg==\""), body);
            member.awaitLog("\"traffic\":\"grpc\"");
            member.awaitLog("\"traffic\":\"http\"");
        }
    }

    private static String httpGet(int port, String path) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.getOutputStream()
                    .write(
                            ("GET " + path + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
                                    .getBytes(StandardCharsets.US_ASCII));
            InputStream response = socket.getInputStream();
            return new String(response.readAllBytes(), StandardCharsets.ISO_8859_1);
        } catch (IOException reset) {
            return "";
        }
    }

    @Test
    @Tag("FL-10")
    void sameUrlForGrpcAndHttpListenersIsRejected() {
        for (var server : serverBinaries().entrySet()) {
            Member member = members.create(server.getKey(), server.getValue());
            String url = "http://" + member.endpoint();
            member.addFlags("--listen-client-http-urls=" + url).launch();
            assertEquals(1, member.awaitExit(), member::diagnostics);
            String expected =
                    "cannot bind both --listen-client-urls and --listen-client-http-urls on the"
                            + " same url "
                            + url;
            assertTrue(member.log().contains(expected), member::diagnostics);
        }
    }

    /** Starts additional members on exactly the same client and peer ports. */
    @Test
    @Tag("FL-24")
    void reusePortRequiresFlagOnBothMembers() {
        for (var server : serverBinaries().entrySet()) {
            String name = server.getKey();
            Member first = members.start(name, server.getValue(), "--socket-reuse-port");
            List<String> urlFlags =
                    List.of(
                            "--listen-client-urls=http://127.0.0.1:" + first.clientPort(),
                            "--advertise-client-urls=http://127.0.0.1:" + first.clientPort(),
                            "--listen-peer-urls=" + first.peerUrl());
            Member second =
                    members.start(
                            name + "-2",
                            server.getValue(),
                            concat(urlFlags, "--socket-reuse-port"));
            assertTrue(first.isAlive() && second.isAlive());
            Member third = members.create(name + "-3", server.getValue(), concat(urlFlags));
            third.launch();
            assertEquals(1, third.awaitExit(), third::diagnostics);
            assertTrue(third.log().contains("bind: address already in use"), third::diagnostics);
        }
    }

    private static String[] concat(List<String> flags, String... extra) {
        List<String> combined = new ArrayList<>(flags);
        combined.addAll(List.of(extra));
        return combined.toArray(String[]::new);
    }
}
