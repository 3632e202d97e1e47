package io.quorate.transport.tcp;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.spi.transport.TransportTls;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;

/** Tests a second process that has the ID and the URLs of a running member. */
@Timeout(60)
final class CopyTest {
    @Test
    void copyThatConnectsBeforeTheOriginalRespondsDeliversNothing() throws InterruptedException {
        try (var member = new TestMember(1);
                var original = new TestMember(2);
                var copy = new TestMember(2)) {
            member.mayRespond.complete(null);
            member.transport.putPeer(original.address());
            copy.transport.putPeer(member.address());
            copy.transport.send(1, new byte[] {1});
            Wait.until(() -> copy.transport.connectedSince(1).isPresent());

            original.mayRespond.complete(null);
            assertEquals(RejectionReason.MEMBER_ID_MISMATCH, copy.rejections.take());
            original.transport.putPeer(member.address());
            original.transport.send(1, new byte[] {2});
            assertEquals(2, member.messages.take()[0]);
        }
    }

    private static final class TestMember implements TransportEnv, TransportHandler, AutoCloseable {
        final CompletableFuture<Void> mayRespond = new CompletableFuture<>();
        final BlockingQueue<byte[]> messages = new LinkedBlockingQueue<>();
        final BlockingQueue<RejectionReason> rejections = new LinkedBlockingQueue<>();
        final long id;
        final Transport transport;

        TestMember(long id) {
            this.id = id;
            this.transport = new TcpTransportProvider().open(this, this);
        }

        Peer address() {
            return new Peer(
                    id, List.of("http://localhost:" + transport.addresses().getFirst().getPort()));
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
            return new Settings("transport", Map.of("connect-timeout", "1m", "idle-timeout", "2m"));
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
            mayRespond.join();
            return Optional.empty();
        }

        @Override
        public void onMessage(long from, byte[] message) {
            messages.add(message);
        }

        @Override
        public void onSnapshot(long from, byte[] header, InputStream body) {
            throw new AssertionError("no snapshot may arrive");
        }

        @Override
        public void onUnreachable(long to) {}

        @Override
        public void onRejected(long memberId, RejectionReason reason, String explanation) {
            rejections.add(reason);
        }

        @Override
        public void close() {
            mayRespond.complete(null);
            transport.close();
        }
    }
}
