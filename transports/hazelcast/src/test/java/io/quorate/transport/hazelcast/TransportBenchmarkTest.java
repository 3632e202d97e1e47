package io.quorate.transport.hazelcast;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.TransportTls;
import io.quorate.testing.Wait;
import io.quorate.transport.tcp.TcpTransportProvider;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/**
 * Compares the speed of two transports. Two members in one process alternate between {@code
 * hazelcast} and {@code tcp}. They exchange 300-byte messages and short replies, like an entry and
 * its acknowledgement, and then a snapshot.
 */
@EnabledIfSystemProperty(named = "transport.benchmark", matches = "true")
final class TransportBenchmarkTest {
    private static final int MESSAGE_COUNT = 5_000;
    private static final int SNAPSHOT_MIB = 512;

    @Test
    void comparesRoundTripsAndSnapshotsWithTcp() throws Exception {
        System.out.println("transport   p50 us   p99 us   CPU us   snapshot MiB/s");
        for (int round = 0; round < 4; round++) {
            measure(HazelcastTransportIT.sharedClusterProvider());
            measure(new TcpTransportProvider());
        }
    }

    private static void measure(TransportProvider provider) throws Exception {
        TestMember firstMember = new TestMember(1);
        TestMember secondMember = new TestMember(2);
        try (Transport a = provider.open(firstMember, firstMember);
                Transport b = provider.open(secondMember, secondMember)) {
            a.putPeer(secondMember.asPeer(b));
            b.putPeer(firstMember.asPeer(a));
            secondMember.responder = () -> b.send(1, new byte[20]);
            Wait.until(() -> a.connectedSince(2).isPresent() && b.connectedSince(1).isPresent());
            long[] latencyNanos = new long[MESSAGE_COUNT];
            for (int warmup = 0; warmup < MESSAGE_COUNT; warmup++) roundTrip(a, firstMember);
            long cpuNanos = processCpuNanos();
            for (int i = 0; i < MESSAGE_COUNT; i++) {
                long start = System.nanoTime();
                roundTrip(a, firstMember);
                latencyNanos[i] = System.nanoTime() - start;
            }
            cpuNanos = processCpuNanos() - cpuNanos;
            Arrays.sort(latencyNanos);
            long start = System.nanoTime();
            a.sendSnapshot(2, new byte[1], new ZeroFilledSnapshot()).join();
            double seconds = (System.nanoTime() - start) / 1e9;
            System.out.printf(
                    "%-9s %8d %8d %8d %16.0f%n",
                    provider.name(),
                    latencyNanos[MESSAGE_COUNT / 2] / 1000,
                    latencyNanos[MESSAGE_COUNT * 99 / 100] / 1000,
                    cpuNanos / MESSAGE_COUNT / 1000,
                    SNAPSHOT_MIB / seconds);
        }
    }

    private static void roundTrip(Transport transport, TestMember member)
            throws InterruptedException {
        transport.send(2, new byte[300]);
        member.receivedMessages.acquire();
    }

    private static long processCpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }

    private static final class ZeroFilledSnapshot implements SnapshotBody {
        @Override
        public void writeTo(OutputStream out) throws IOException {
            for (int i = 0; i < SNAPSHOT_MIB; i++) out.write(new byte[1 << 20]);
        }

        @Override
        public void close() {}
    }

    /** The environment and handler of one member. */
    private static final class TestMember implements TransportEnv, TransportHandler {
        final Semaphore receivedMessages = new Semaphore(0);
        private final long id;
        volatile Runnable responder = () -> {};

        TestMember(long id) {
            this.id = id;
        }

        Peer asPeer(Transport transport) {
            int port = transport.addresses().getFirst().getPort();
            return new Peer(id, List.of("http://localhost:" + port));
        }

        @Override
        public long clusterId() {
            return 1;
        }

        @Override
        public Peer self() {
            return new Peer(id, List.of("http://localhost:1"));
        }

        @Override
        public String version() {
            return "3.7.1";
        }

        @Override
        public List<InetSocketAddress> listenAddresses() {
            return List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        }

        @Override
        public Settings settings() {
            return new Settings("transport", Map.of());
        }

        @Override
        public Optional<TransportTls> tls() {
            return Optional.empty();
        }

        @Override
        public TransportMetrics metrics() {
            return TransportMetrics.NONE;
        }

        @Override
        public Optional<RejectionReason> admit(Peer from) {
            return Optional.empty();
        }

        @Override
        public void onMessage(long from, byte[] message) {
            receivedMessages.release();
            responder.run();
        }

        @Override
        public void onSnapshot(long from, byte[] header, InputStream body) throws IOException {
            body.transferTo(OutputStream.nullOutputStream());
        }

        @Override
        public void onUnreachable(long to) {}

        @Override
        public void onRejected(long memberId, RejectionReason reason, String explanation) {
            throw new AssertionError(explanation);
        }
    }
}
