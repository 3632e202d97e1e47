package io.quorate.api.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLParameters;

@Timeout(60)
final class HandshakeExecutorTest {
    /** The engine selects the protocol in the step that also signs the handshake. */
    @Test
    void listenerDoesNotComputeHandshakesOnACarrier(@TempDir Path directory) throws Exception {
        var identity = SelfSignedCertificates.loadOrGenerate(directory, List.of("127.0.0.1"), 1);
        var tls = new TlsContexts(TlsConfig.forSelfSigned(identity), TlsPolicy.DEFAULT);
        var computingThread = new CompletableFuture<Thread>();
        SSLEngine server = tls.listenerContext("rejected").createSSLEngine("127.0.0.1", 1);
        server.setHandshakeApplicationProtocolSelector((_, offered) -> {
            computingThread.complete(Thread.currentThread());
            return offered.getFirst();
        });
        server.unwrap(clientHello(tls), ByteBuffer.allocate(1 << 16));

        Thread.startVirtualThread(server.getDelegatedTask()).join();

        assertEquals(HandshakeStatus.NEED_WRAP, server.getHandshakeStatus());
        assertFalse(computingThread.resultNow().isVirtual());
    }

    private static ByteBuffer clientHello(TlsContexts tls) throws Exception {
        SSLEngine client = tls.newClientContext().createSSLEngine();
        client.setUseClientMode(true);
        SSLParameters parameters = client.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        client.setSSLParameters(parameters);
        ByteBuffer hello = ByteBuffer.allocate(1 << 16);
        client.wrap(ByteBuffer.allocate(0), hello);
        return hello.flip();
    }

    @Test
    void oldestConnectionGoesFirst() {
        var handshakes = new HandshakeExecutor(1);
        List<Executor> connections = Stream.generate(handshakes::newConnection).limit(4).toList();
        var started = new CompletableFuture<Boolean>();
        var release = new CompletableFuture<Boolean>();
        Runnable blockingStep =
                () -> {
                    started.complete(true);
                    release.join();
                };
        List<Integer> order = new CopyOnWriteArrayList<>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            threads.execute(() -> connections.getFirst().execute(blockingStep));
            started.join();
            for (int id : List.of(3, 1, 2)) {
                int backlog = handshakes.backlog();
                threads.execute(() -> connections.get(id).execute(() -> order.add(id)));
                while (handshakes.backlog() == backlog) Thread.yield();
            }
            release.complete(true);
        }
        assertEquals(List.of(1, 2, 3), order);
    }
}
