package io.quorate.api.http.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.quorate.api.http.memory.ConnectionMemory;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.helidon.ClientSocket;
import io.quorate.api.tls.SelfSignedCertificates;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsPolicy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;

/** Tests TLS writes of many records, which go through buffers that all connections share. */
final class TlsWriteTest {
    private static final int CONNECTIONS = 8;
    private static final int BYTES = 600_000;

    /** The clients read in reverse order, so the first writers stay blocked with their buffers. */
    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    @Timeout(60)
    @Tag("ci")
    void blockedConnectionsNeitherDelayNorCorruptOthers(String protocol, @TempDir Path directory)
            throws Exception {
        var identity = SelfSignedCertificates.loadOrGenerate(directory, List.of("127.0.0.1"), 1);
        TlsContexts tls = new TlsContexts(TlsConfig.forSelfSigned(identity), TlsPolicy.DEFAULT);
        SSLContext serverContext = tls.listenerContext("rejected");
        List<SSLSocket> clients = new ArrayList<>();
        List<Future<Void>> writers = new ArrayList<>();
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
                ServerSocketChannel listener = ServerSocketChannel.open()) {
            listener.bind(new InetSocketAddress("127.0.0.1", 0));
            try {
                for (int i = 0; i < CONNECTIONS; i++) {
                    var client = (SSLSocket) tls.clientContext().getSocketFactory().createSocket();
                    clients.add(client);
                    client.setEnabledProtocols(new String[] {protocol});
                    client.setReceiveBufferSize(64 << 10);
                    client.setSoTimeout(30_000);
                    client.connect(listener.getLocalAddress());
                    SocketChannel channel = listener.accept();
                    byte[] content = content(i);
                    writers.add(executor.submit(() -> serve(channel, serverContext, content)));
                    client.getOutputStream().write(1);
                }
                for (int i = CONNECTIONS - 1; i >= 0; i--) {
                    assertArrayEquals(content(i), clients.get(i).getInputStream().readAllBytes());
                    writers.get(i).get();
                }
            } finally {
                for (SSLSocket client : clients) client.close();
            }
        }
    }

    private static Void serve(SocketChannel channel, SSLContext context, byte[] content)
            throws Exception {
        channel.setOption(StandardSocketOptions.SO_SNDBUF, 64 << 10);
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(false);
        ClientSocket socket =
                new ClientSocket(channel, new ConnectionMemory(ServerMemory.UNLIMITED));
        try {
            socket.startTls(engine, false);
            socket.get();
            for (int offset = 0, length = 1; offset < content.length; length *= 3) {
                int count = Math.min(length, content.length - offset);
                socket.write(content, offset, count);
                offset += count;
            }
        } finally {
            socket.close();
        }
        return null;
    }

    private static byte[] content(int seed) {
        byte[] bytes = new byte[BYTES];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }
}
