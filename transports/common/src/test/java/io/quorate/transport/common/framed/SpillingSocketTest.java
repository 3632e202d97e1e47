package io.quorate.transport.common.framed;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SpillingSocketTest {
    private SpillingSocket socket;
    private Socket peer;

    @BeforeEach
    void connect() throws IOException {
        try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            socket = new SpillingSocket(SocketChannel.open(server.getLocalSocketAddress()));
            peer = server.accept();
        }
        socket.enableSpilling();
    }

    @AfterEach
    void close() throws IOException {
        socket.close();
        peer.close();
    }

    /**
     * Writes from one reused array until several megabytes are spilled, and returns all bytes
     * written.
     */
    private byte[] writeUntilSpilled() throws IOException {
        var written = new ByteArrayOutputStream();
        Random random = new Random(1);
        byte[] chunk = new byte[300_001];
        for (int spilledChunks = 0;
                spilledChunks < 40;
                spilledChunks += socket.hasSpill() ? 1 : 0) {
            random.nextBytes(chunk);
            socket.getOutputStream().write(chunk);
            written.write(chunk);
        }
        return written.toByteArray();
    }

    private static <T> Future<T> runAsync(Callable<T> work) {
        var task = new FutureTask<>(work);
        Thread.ofVirtual().start(task);
        return task;
    }

    @Test
    void writesDoNotBlockAndSpilledBytesArriveInOrder() throws Exception {
        byte[] written = writeUntilSpilled();
        Future<byte[]> readFuture = runAsync(peer.getInputStream()::readAllBytes);
        socket.drain();
        assertFalse(socket.hasSpill());
        socket.close();
        assertArrayEquals(written, readFuture.get());
    }

    @Test
    void gatheredRecordsArriveInOrderWithOtherWrites() throws Exception {
        // Splits writes into records, as TLS does.
        var records =
                new FilterOutputStream(socket.getOutputStream()) {
                    @Override
                    public void write(byte[] bytes, int offset, int length) throws IOException {
                        for (int done = 0; done < length; done += 16_400) {
                            out.write(bytes, offset + done, Math.min(16_400, length - done));
                        }
                    }
                };
        OutputStream gathering = socket.gatherRecords(records);
        var written = new ByteArrayOutputStream();
        Random random = new Random(1);
        for (int spills = 0; spills < 40; spills += socket.hasSpill() ? 1 : 0) {
            byte[] chunk = new byte[random.nextInt(random.nextBoolean() ? 20_000 : 400_000)];
            random.nextBytes(chunk);
            (random.nextInt(4) == 0 ? socket.getOutputStream() : gathering).write(chunk);
            written.write(chunk);
        }
        gathering.write(new byte[40_000]);
        written.write(new byte[40_000]);
        Future<byte[]> readFuture = runAsync(peer.getInputStream()::readAllBytes);
        socket.drain();
        socket.close();
        assertArrayEquals(written.toByteArray(), readFuture.get());
    }

    @Test
    void closeUnblocksReadAndDrain() throws Exception {
        writeUntilSpilled();
        Future<?> drainFuture =
                runAsync(() -> {
                    socket.drain();
                    return null;
                });
        socket.setSoTimeout(50);
        assertThrows(SocketTimeoutException.class, () -> socket.getInputStream().read());
        socket.setSoTimeout(0);
        Future<?> readFuture = runAsync(() -> socket.getInputStream().read());
        socket.close();
        for (Future<?> blockedCall : List.of(drainFuture, readFuture)) {
            assertInstanceOf(
                    IOException.class,
                    assertThrows(ExecutionException.class, blockedCall::get).getCause());
        }
    }
}
