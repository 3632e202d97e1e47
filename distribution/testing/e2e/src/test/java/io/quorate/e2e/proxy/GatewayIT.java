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

/** {@code etcd gateway} as a process: what it costs, beside etcd's own. */
@Timeout(300)
final class GatewayIT {
    private static final int ROUNDS = Integer.getInteger("gateway.rounds", 5_000);
    private static final long MAX_RSS_BYTES = 60_000_000;

    @RegisterExtension final Members members = Members.perTest();

    /** As on all machines where a gateway was started before. */
    @BeforeAll
    static void recordAotCache() {
        List<String> gateway = List.of(Binaries.quorate().toString(), "gateway");
        assertEquals(0, Exec.run(gateway, Map.of("QUORATE_AOT", "record"), "").exitCode());
    }

    /** A gateway of a server program, on a port of its own. */
    private record Gateway(Process process, int port) implements AutoCloseable {
        static Gateway start(Path program, int targetPort) throws IOException {
            int port = Member.freePort();
            ProcessBuilder builder =
                    new ProcessBuilder(
                            program.toString(),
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
            assertTrue(line != null, "the gateway of " + program + " did not start");
            return new Gateway(process, port);
        }

        /** Processor time that it has used, in milliseconds. */
        long cpuMillis() throws IOException {
            String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
            return 10 * (Long.parseLong(fields[11]) + Long.parseLong(fields[12]));
        }

        /** The most memory that it has had, in bytes. */
        long peakRssBytes() throws IOException {
            for (String line : Files.readAllLines(Path.of("/proc/" + process.pid() + "/status"))) {
                if (line.startsWith("VmHWM:")) {
                    return 1024 * Long.parseLong(line.replaceAll("[^0-9]", ""));
                }
            }
            throw new AssertionError("no memory");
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
        Member member = members.start("ours", Binaries.quorate());
        try (Gateway gateway = Gateway.start(Binaries.quorate(), member.clientPort())) {
            String endpoints = "--endpoints=127.0.0.1:" + gateway.port;
            String etcdctl = Binaries.quorateEtcdctl().toString();
            Exec.Result put = Exec.run(List.of(etcdctl, endpoints, "put", "a", "b"), Map.of(), "");
            assertEquals("OK\n", put.stdout(), put::stderr);
        }
    }

    /**
     * Small messages there and back, by turns through ours and etcd's. Processor time is compared:
     * how long things take depends on what else the machine does. The start is told and not judged,
     * for there is nothing to compare it with on a machine of any speed.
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
                    cpuMillis.set(0, cpuMillis.getFirst() + measureCpu(quorate));
                    cpuMillis.set(1, cpuMillis.getLast() + measureCpu(etcd));
                }
                String summary =
                        "start %d ms of processor time, %d MB; %d round trips: %d ms, etcd's %d ms"
                                .formatted(
                                        startupCpuMillis,
                                        quorate.peakRssBytes() / 1_000_000,
                                        3 * ROUNDS,
                                        cpuMillis.getFirst(),
                                        cpuMillis.getLast());
                System.out.println(summary);
                assertTrue(quorate.peakRssBytes() < MAX_RSS_BYTES, summary);
                // The clock of processes has ticks of 10 ms, and caches are shared with others.
                assertTrue(cpuMillis.getFirst() <= cpuMillis.getLast() * 1.2 + 30, summary);
            }
        }
    }

    private static long measureCpu(Gateway gateway) throws IOException {
        long before = gateway.cpuMillis();
        exchangeMessages(gateway);
        return gateway.cpuMillis() - before;
    }

    private static void exchangeMessages(Gateway gateway) throws IOException {
        byte[] message = new byte[200];
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), gateway.port)) {
            client.setTcpNoDelay(true);
            for (int round = 0; round < ROUNDS; round++) {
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
                // The client is done, or the test.
            }
        }
    }
}
