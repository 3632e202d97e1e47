package io.quorate.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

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
    private final AtomicInteger closedPairs = new AtomicInteger();

    @AutoClose
    private final RelayThread relay = new RelayThread("relay", closedPairs::incrementAndGet);

    RelayThreadTest() throws IOException {}

    @Test
    void connectionResetReturnsTheBuffer() throws IOException {
        relay.add(clientSide, serverSide);
        client.setOption(StandardSocketOptions.SO_LINGER, 0).close();
        assertEquals(-1, server.read(ByteBuffer.allocate(1)));

        relay.close();

        assertEquals(1, closedPairs.get());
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
    void stalledReceiversHoldBoundedMemory() throws IOException {
        int count = 64;
        List<SocketChannel> channels = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) addStalledPair(channels);
            // Without a limit, each would hold about 100 KiB.
            assertTrue(relay.heapBytes() < (2 << 20) + count * 1024, "" + relay.heapBytes());
        } finally {
            relay.close();
            channels.forEach(RelayThread::closeQuietly);
        }
        assertEquals(0, relay.heapBytes());
        assertEquals(count, closedPairs.get());
    }

    /** Adds a pair whose receiver never reads, and waits until the relay has read from it. */
    private void addStalledPair(List<SocketChannel> channels) throws IOException {
        SocketChannel sender = SocketChannel.open(listener.getLocalAddress());
        SocketChannel senderSide = listener.accept();
        SocketChannel receiver = SocketChannel.open(listener.getLocalAddress());
        SocketChannel receiverSide = listener.accept();
        channels.addAll(List.of(sender, receiver));
        ByteBuffer data = ByteBuffer.allocate(1 << 20);
        receiverSide.setOption(StandardSocketOptions.SO_SNDBUF, 4096).configureBlocking(false);
        while (receiverSide.write(data.clear()) > 0) {
            // Fills the socket buffers.
        }
        sender.configureBlocking(false);
        sender.write(data.clear());
        relay.add(senderSide, receiverSide);
        receiver.write(ByteBuffer.allocate(1));
        sender.configureBlocking(true);
        assertEquals(1, sender.read(ByteBuffer.allocate(1)));
    }

    @Test
    void channelsAddedAfterCloseAreClosed() {
        relay.close();

        relay.add(clientSide, serverSide);

        assertFalse(clientSide.isOpen());
        assertFalse(serverSide.isOpen());
    }
}
