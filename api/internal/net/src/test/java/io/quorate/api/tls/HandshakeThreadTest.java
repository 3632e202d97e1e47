package io.quorate.api.tls;

import static io.quorate.api.tls.TlsConfigs.issue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLParameters;

@Timeout(60)
@ExtendWith(CryptoPluginExtension.class)
final class HandshakeThreadTest {
    /** The engine selects the protocol in the step that also signs the handshake. */
    @Test
    void listenerDoesNotComputeHandshakesOnACarrier(@TempDir Path directory) throws Exception {
        var tls = new TlsContexts(issue(new Certificates(directory), "a", "a"), TlsPolicy.DEFAULT);
        var computingThread = new CompletableFuture<Thread>();
        SSLEngine server = tls.listenerContext("rejected").createSSLEngine("127.0.0.1", 1);
        server.setHandshakeApplicationProtocolSelector((_, offered) -> {
            computingThread.complete(Thread.currentThread());
            return offered.getFirst();
        });
        var read =
                new FutureTask<>(
                        () -> server.unwrap(clientHello(tls), ByteBuffer.allocate(1 << 16)));
        Thread.startVirtualThread(read);

        assertEquals(HandshakeStatus.NEED_WRAP, read.get().getHandshakeStatus());
        assertFalse(computingThread.resultNow().isVirtual());
    }

    private static ByteBuffer clientHello(TlsContexts tls) throws Exception {
        SSLEngine client = tls.clientContext().createSSLEngine();
        client.setUseClientMode(true);
        SSLParameters parameters = client.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        client.setSSLParameters(parameters);
        ByteBuffer hello = ByteBuffer.allocate(1 << 16);
        client.wrap(ByteBuffer.allocate(0), hello);
        return hello.flip();
    }
}
