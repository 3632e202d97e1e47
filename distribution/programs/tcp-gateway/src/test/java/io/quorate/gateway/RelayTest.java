package io.quorate.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.AfterEach;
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
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Tests that buffers are bounded, and released when a relayed connection ends abnormally. */
@Timeout(60)
class RelayTest {
    private final ServerSocketChannel listener =
            ServerSocketChannel.open()
                    .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    private final List<SocketChannel> channels = new ArrayList<>();
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private final Relay relay = new Relay();

    /** The two ends of a connection. */
    private record Connection(SocketChannel remote, SocketChannel local) {}

    RelayTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        channels.forEach(Relay::closeQuietly);
        executor.close();
        listener.close();
    }

    @Test
    void connectionResetEndsBothDirections() throws Exception {
        Connection client = connect();
        Connection server = connect();
        Future<?> result = start(client, server);

        client.remote.setOption(StandardSocketOptions.SO_LINGER, 0).close();

        assertEquals(-1, server.remote.read(ByteBuffer.allocate(1)));
        result.get();
    }

    @Test
    void stalledReceiversExhaustTheBudgetButDoNotBlockOthers() throws Exception {
        ByteBuffer data = ByteBuffer.allocate(1 << 20);
        // Until the largest buffer no longer fits.
        while (relay.bufferedBytes() < Relay.BUDGET_BYTES - (128 << 10)) {
            Connection sender = connect();
            Connection receiver = connect();
            receiver.local
                    .setOption(StandardSocketOptions.SO_SNDBUF, 4096)
                    .configureBlocking(false);
            while (receiver.local.write(data.clear()) > 0) {
                // Fills the socket buffers, because the receiver never reads.
            }
            receiver.local.configureBlocking(true);
            int bufferedBytes = relay.bufferedBytes();
            sender.remote.configureBlocking(false);
            sender.remote.write(data.clear());
            var _ = start(sender, receiver);
            while (relay.bufferedBytes() == bufferedBytes) Thread.yield();
        }

        Connection client = connect();
        Connection server = connect();
        var _ = start(client, server);
        var _ = executor.submit(() -> client.remote.write(data.clear()));
        assertEquals(
                data.capacity(),
                server.remote.socket().getInputStream().readNBytes(data.capacity()).length);

        close();
        assertEquals(0, relay.bufferedBytes());
    }

    private Connection connect() throws IOException {
        var connection =
                new Connection(SocketChannel.open(listener.getLocalAddress()), listener.accept());
        channels.addAll(List.of(connection.remote, connection.local));
        return connection;
    }

    private Future<?> start(Connection client, Connection server) {
        return executor.submit(() -> {
            relay.run(client.local.socket(), server.local.socket());
            return null;
        });
    }
}
