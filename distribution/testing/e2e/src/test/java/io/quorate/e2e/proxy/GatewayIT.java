package io.quorate.e2e.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.dns.testing.FakeNameServer;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Processes;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs {@code etcd gateway} as a process. */
@Tag("ci")
final class GatewayIT {
    private static final int ROUND_TRIPS = Integer.getInteger("gateway.rounds", 5_000);
    private static final long MAX_RSS_BYTES = 60_000_000;

    @RegisterExtension final Members members = Members.perTest();

    /** A gateway process on its own port. */
    private record Gateway(Process process, int port) implements AutoCloseable {
        static Gateway start(Path executable, int targetPort) throws IOException {
            return start(executable, Map.of(), "--endpoints=127.0.0.1:" + targetPort);
        }

        static Gateway start(Path executable, Map<String, String> environment, String... flags)
                throws IOException {
            int port = Member.freePort();
            ProcessBuilder builder =
                    new ProcessBuilder(
                            executable.toString(),
                            "gateway",
                            "start",
                            "--listen-addr=127.0.0.1:" + port);
            builder.command().addAll(List.of(flags));
            builder.environment().putAll(environment);
            builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
            Process process = builder.redirectErrorStream(true).start();
            var log = process.inputReader();
            String line = log.readLine();
            while (line != null && !line.contains("ready to proxy client requests")) {
                line = log.readLine();
            }
            assertTrue(line != null, "the gateway of " + executable + " did not start");
            return new Gateway(process, port);
        }

        /** Returns the peak resident set size in bytes. */
        long peakRssBytes() throws IOException {
            for (String line : Files.readAllLines(Path.of("/proc/" + process.pid() + "/status"))) {
                if (line.startsWith("VmHWM:")) {
                    return 1024 * Long.parseLong(line.replaceAll("[^0-9]", ""));
                }
            }
            throw new AssertionError("no VmHWM in the process status");
        }

        @Override
        public void close() {
            Processes.kill(process);
        }
    }

    @Test
    @Tag("GT-09")
    @Tag("GT-01")
    void forwardsClientsToMember() throws Exception {
        Member member = members.start("quorate", Binaries.quorate());
        try (Gateway gateway = Gateway.start(Binaries.quorate(), member.clientPort())) {
            String endpoints = "--endpoints=127.0.0.1:" + gateway.port;
            String etcdctl = Binaries.quorateEtcdctl().toString();
            Exec.Result put =
                    Exec.runEtcdctl(List.of(etcdctl, endpoints, "put", "a", "b"), Map.of(), "");
            assertEquals("OK\n", put.stdout(), put::stderr);
        }
    }

    @Test
    @Tag("GT-07")
    @Tag("GT-09")
    @Tag("SD-45")
    void forwardsTlsToDiscoveredMemberOnlyIfItsCertificateIsTrusted() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("server");
        Member member =
                members.create(
                                "quorate",
                                Binaries.quorate(),
                                "--peer-auto-tls",
                                "--cert-file=" + certificates.certificate("server"),
                                "--key-file=" + certificates.key("server"))
                        .withTls();
        member.start();
        try (FakeNameServer dns = new FakeNameServer(Map.of())) {
            dns.serve(
                    "_etcd-client-ssl._tcp.example.com",
                    new FakeNameServer.Service(0, 0, member.clientPort(), "localhost"));
            var environment = Map.of("QUORATE_JAVA_OPTS", "-Ddns.server=127.0.0.1:" + dns.port());
            String srvFlag = "--discovery-srv=example.com";
            String caFlag = "--trusted-ca-file=" + certificates.ca();
            try (Gateway gateway =
                    Gateway.start(Binaries.quorate(), environment, srvFlag, caFlag)) {
                List<String> command =
                        List.of(
                                Binaries.etcdctl37().toString(),
                                "--endpoints=https://127.0.0.1:" + gateway.port,
                                "--cacert=" + certificates.ca(),
                                "put",
                                "a",
                                "b");
                Exec.Result put = Exec.runEtcdctl(command, Map.of(), "");
                assertEquals("OK\n", put.stdout(), put::stderr);
            }

            String otherCaFlag =
                    "--trusted-ca-file=" + new Certificates(members.newDirectory("other")).ca();
            List<String> command =
                    List.of(
                            Binaries.quorate().toString(),
                            "gateway",
                            "start",
                            srvFlag,
                            otherCaFlag);
            Exec.Result rejected = Exec.run(command, environment, "");
            assertEquals(1, rejected.exitCode(), rejected::stderr);
            assertTrue(
                    rejected.stderr().contains("failed to validate discovered endpoints"),
                    rejected::stderr);
        }
    }

    @Test
    void memoryIsBoundedWhileForwarding() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Thread.ofPlatform().daemon().start(() -> echo(server));
            try (Gateway gateway = Gateway.start(Binaries.quorate(), server.getLocalPort())) {
                for (int connection = 0; connection < 4; connection++) exchangeMessages(gateway);
                long peakRssBytes = gateway.peakRssBytes();
                assertTrue(peakRssBytes < MAX_RSS_BYTES, "peak RSS: " + peakRssBytes + " bytes");
            }
        }
    }

    private static void exchangeMessages(Gateway gateway) throws IOException {
        byte[] message = new byte[200];
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), gateway.port)) {
            client.setTcpNoDelay(true);
            for (int round = 0; round < ROUND_TRIPS; round++) {
                client.getOutputStream().write(message);
                assertEquals(
                        message.length,
                        client.getInputStream().readNBytes(message, 0, message.length));
            }
        }
    }

    private static void echo(ServerSocket server) {
        while (!server.isClosed()) {
            try (Socket client = server.accept()) {
                client.setTcpNoDelay(true);
                InputStream in = client.getInputStream();
                OutputStream out = client.getOutputStream();
                in.transferTo(out);
            } catch (IOException e) {
                // The client disconnected or the test ended.
            }
        }
    }
}
