package io.quorate.api.http.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.memory.ConnectionMemory;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.helidon.ClientSocket;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

final class ClientSocketTest {
    private static final int CONNECTIONS = Runtime.getRuntime().availableProcessors() + 1;
    private static final long PROCESSING_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Without yields, the readers that start first keep all carriers. */
    @Test
    void readersShareCarriersWhileClientsSendWithoutPause() throws Exception {
        var reading = new CountDownLatch(CONNECTIONS);
        List<SocketChannel> channels = new ArrayList<>();
        try (var listener = ServerSocketChannel.open();
                var clients = Executors.newCachedThreadPool();
                var readers = Executors.newVirtualThreadPerTaskExecutor()) {
            listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            try {
                for (int i = 0; i < CONNECTIONS; i++) {
                    SocketChannel client = SocketChannel.open(listener.getLocalAddress());
                    SocketChannel accepted = listener.accept();
                    channels.addAll(List.of(client, accepted));
                    var socket =
                            new ClientSocket(
                                    accepted, new ConnectionMemory(ServerMemory.UNLIMITED));
                    // Both tasks end with an exception when their channel is closed.
                    var _ = clients.submit(() -> flood(client));
                    var _ = readers.submit(() -> process(socket, reading));
                }
                assertTrue(reading.await(1, TimeUnit.MINUTES), "a reader was starved");
            } finally {
                for (SocketChannel channel : channels) channel.close();
            }
        }
    }

    private static Void flood(SocketChannel client) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(64 << 10);
        while (true) client.write(bytes.clear());
    }

    private static void process(ClientSocket socket, CountDownLatch reading) {
        for (int reads = 1; socket.get() != null; reads++) {
            if (reads == 10) reading.countDown();
            long start = System.nanoTime();
            while (System.nanoTime() - start < PROCESSING_NANOS) Thread.onSpinWait();
        }
    }
}
