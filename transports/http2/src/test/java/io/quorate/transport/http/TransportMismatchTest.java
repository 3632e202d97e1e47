package io.quorate.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.TransportTls;
import io.quorate.transport.tcp.TcpTransportProvider;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Tests members of one cluster that were started with different transports. */
@Timeout(60)
final class TransportMismatchTest {
    @Test
    void tcpAndHttp2MembersBothReportMismatch() throws InterruptedException {
        assertBothReportMismatch(new TcpTransportProvider(), new HttpTransportProvider());
        assertBothReportMismatch(new HttpTransportProvider(), new TcpTransportProvider());
    }

    private static void assertBothReportMismatch(
            TransportProvider clientProvider, TransportProvider serverProvider)
            throws InterruptedException {
        TestMember client = new TestMember(1);
        TestMember server = new TestMember(2);
        try (Transport clientTransport = clientProvider.open(client, client);
                Transport serverTransport = serverProvider.open(server, server)) {
            clientTransport.putPeer(new Peer(2, List.of(server.url(serverTransport))));
            serverTransport.putPeer(new Peer(1, List.of(client.url(clientTransport))));
            assertReportsMismatch(client, clientProvider, 2);
            assertReportsMismatch(server, serverProvider, 1);
            assertTrue(clientTransport.connectedSince(2).isEmpty());
        }
    }

    private static void assertReportsMismatch(
            TestMember member, TransportProvider provider, long peerId)
            throws InterruptedException {
        Rejection rejection = member.rejections.take();
        assertEquals(RejectionReason.OTHER_TRANSPORT, rejection.reason);
        assertEquals(peerId, rejection.memberId);
        assertTrue(
                rejection.explanation.contains("\"" + provider.name() + "\""),
                rejection.explanation);
        assertTrue(rejection.explanation.contains("same --transport"), rejection.explanation);
    }

    private record Rejection(long memberId, RejectionReason reason, String explanation) {}

    private record TestMember(long id, BlockingQueue<Rejection> rejections)
            implements TransportEnv, TransportHandler {
        TestMember(long id) {
            this(id, new LinkedBlockingQueue<>());
        }

        String url(Transport transport) {
            return "http://localhost:" + transport.addresses().getFirst().getPort();
        }

        @Override
        public long clusterId() {
            return 0xc1;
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
            throw new AssertionError("no peer may be admitted");
        }

        @Override
        public void onMessage(long from, byte[] message) {
            throw new AssertionError("no message may arrive");
        }

        @Override
        public void onSnapshot(long from, byte[] header, InputStream body) {
            throw new AssertionError("no snapshot may arrive");
        }

        @Override
        public void onUnreachable(long to) {}

        @Override
        public void onRejected(long memberId, RejectionReason reason, String explanation) {
            rejections.add(new Rejection(memberId, reason, explanation));
        }
    }
}
