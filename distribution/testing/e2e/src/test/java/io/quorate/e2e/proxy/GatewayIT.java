package io.quorate.e2e.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Processes;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs {@code etcd gateway} as a process and compares its resource use with etcd's. */
@Timeout(300)
final class GatewayIT {
    private static final int ROUND_TRIPS = Integer.getInteger("gateway.rounds", 5_000);
    private static final long MAX_RSS_BYTES = 60_000_000;

    @RegisterExtension final Members members = Members.perTest();

    /** Records the AOT cache, so that the measurements reflect a start with the cache in place. */
    @BeforeAll
    static void recordAotCache() {
        List<String> command = List.of(Binaries.quorate().toString(), "gateway");
        assertEquals(0, Exec.run(command, Map.of("QUORATE_AOT", "record"), "").exitCode());
    }

    /** A gateway process on its own port. */
    private record Gateway(Process process, int port) implements AutoCloseable {
        static Gateway start(Path executable, int targetPort) throws IOException {
            int port = Member.freePort();
            ProcessBuilder builder =
                    new ProcessBuilder(
                            executable.toString(),
                            "gateway",
                            "start",
                            "--endpoints=127.0.0.1:" + targetPort,
                            "--listen-addr=127.0.0.1:" + port);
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

        /** Returns the CPU time used so far, in milliseconds. */
        long cpuMillis() throws IOException {
            String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
            return 10 * (Long.parseLong(fields[11]) + Long.parseLong(fields[12]));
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
    @Tag("SD-61")
    void forwardsClientsToMember() throws Exception {
        Member member = members.start("quorate", Binaries.quorate());
        try (Gateway gateway = Gateway.start(Binaries.quorate(), member.clientPort())) {
            String endpoints = "--endpoints=127.0.0.1:" + gateway.port;
            String etcdctl = Binaries.quorateEtcdctl().toString();
            Exec.Result put = Exec.run(List.of(etcdctl, endpoints, "put", "a", "b"), Map.of(), "");
            assertEquals("OK\n", put.stdout(), put::stderr);
        }
    }

    /**
     * Echoes small messages through both gateways alternately. Compares CPU time, because elapsed
     * time depends on other load on the machine. Start-up cost is printed but not asserted, because
     * it has no machine-independent baseline.
     */
    @Test
    @Tag("GT-01")
    void memoryIsBoundedAndCpuUseIsComparableToEtcd() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Thread.ofPlatform().daemon().start(() -> echo(server));
            try (Gateway quorate = Gateway.start(Binaries.quorate(), server.getLocalPort());
                    Gateway etcd = Gateway.start(Binaries.etcd37(), server.getLocalPort())) {
                long startupCpuMillis = quorate.cpuMillis();
                exchangeMessages(quorate);
                exchangeMessages(etcd);
                List<Long> cpuMillis = new ArrayList<>(List.of(0L, 0L));
                for (int round = 0; round < 3; round++) {
                    cpuMillis.set(0, cpuMillis.getFirst() + measureCpuMillis(quorate));
                    cpuMillis.set(1, cpuMillis.getLast() + measureCpuMillis(etcd));
                }
                String summary =
                        "start-up: %d ms of CPU time, %d MB; %d round trips: %d ms, etcd %d ms"
                                .formatted(
                                        startupCpuMillis,
                                        quorate.peakRssBytes() / 1_000_000,
                                        3 * ROUND_TRIPS,
                                        cpuMillis.getFirst(),
                                        cpuMillis.getLast());
                System.out.println(summary);
                assertTrue(quorate.peakRssBytes() < MAX_RSS_BYTES, summary);
                // Allow for the 10 ms resolution of process CPU time and for CPU caches shared with
                // other processes.
                assertTrue(cpuMillis.getFirst() <= cpuMillis.getLast() * 1.2 + 30, summary);
            }
        }
    }

    private static long measureCpuMillis(Gateway gateway) throws IOException {
        long before = gateway.cpuMillis();
        exchangeMessages(gateway);
        return gateway.cpuMillis() - before;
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
