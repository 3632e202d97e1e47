package io.quorate.transport.common;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;

import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

final class PeerTlsTest {
    @Test
    void failedWriteDuringHandshakeIsExplained() throws IOException {
        var factory = (SSLSocketFactory) SSLSocketFactory.getDefault();
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var raw = SocketChannel.open(listener.getLocalSocketAddress()).socket();
                var tls = (SSLSocket) factory.createSocket(raw, "localhost", 0, true)) {
            listener.accept().close();
            raw.shutdownOutput();

            IOException e =
                    assertThrows(IOException.class, () -> PeerTls.startClientHandshake(tls));

            assertTrue(e.getMessage().contains("closed during the TLS handshake"), e::toString);
        }
    }
}
