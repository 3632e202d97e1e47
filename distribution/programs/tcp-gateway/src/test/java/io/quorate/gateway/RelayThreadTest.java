package io.quorate.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;

/** Tests that channels and buffers are released when a relayed connection ends abnormally. */
@Timeout(60)
class RelayThreadTest {
    @AutoClose
    private final ServerSocketChannel listener =
            ServerSocketChannel.open()
                    .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));

    @AutoClose private final SocketChannel client = SocketChannel.open(listener.getLocalAddress());
    @AutoClose private final SocketChannel clientSide = listener.accept();
    @AutoClose private final SocketChannel server = SocketChannel.open(listener.getLocalAddress());
    @AutoClose private final SocketChannel serverSide = listener.accept();
    @AutoClose private final RelayThread relay = new RelayThread("relay");

    RelayThreadTest() throws IOException {}

    @Test
    void connectionResetReturnsTheBuffer() throws IOException {
        relay.add(clientSide, serverSide);
        client.setOption(StandardSocketOptions.SO_LINGER, 0).close();
        assertEquals(-1, server.read(ByteBuffer.allocate(1)));

        relay.close();

        assertEquals(0, relay.buffersInUse());
    }

    @Test
    void closingWithUnwrittenDataReturnsTheBuffer() throws IOException {
        // Fills the socket buffers towards the server, so that the relay cannot write all it reads.
        serverSide.setOption(StandardSocketOptions.SO_SNDBUF, 4096).configureBlocking(false);
        while (serverSide.write(ByteBuffer.allocate(1 << 20)) > 0) {
            // The server never reads.
        }
        client.configureBlocking(false);
        client.write(ByteBuffer.allocate(1 << 20));
        relay.add(clientSide, serverSide);
        // The relay handles both directions in the same pass.
        server.write(ByteBuffer.allocate(1));
        client.configureBlocking(true);
        assertEquals(1, client.read(ByteBuffer.allocate(1)));

        relay.close();

        assertEquals(0, relay.buffersInUse());
    }

    @Test
    void channelsAddedAfterCloseAreClosed() {
        relay.close();

        relay.add(clientSide, serverSide);

        assertFalse(clientSide.isOpen());
        assertFalse(serverSide.isOpen());
    }
}
