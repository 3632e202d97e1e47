package io.quorate.transport.rafthttp;

import static java.net.HttpURLConnection.HTTP_OK;

import io.quorate.transport.common.MessageQueue;

import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A stream that a peer has asked for, with the messages that wait for it. */
final class StreamWriter {
    private final TransportContext local;
    private final long to;
    private final StreamType streamType;
    private final PeerConnection connection;
    private final MessageQueue queue;

    StreamWriter(
            TransportContext local, long to, StreamType streamType, PeerConnection connection) {
        this.local = local;
        this.to = to;
        this.streamType = streamType;
        this.connection = connection;
        this.queue = local.newQueue();
    }

    /** False when the message is dropped. Any thread. */
    boolean offer(byte[] message) {
        return queue.offer(message);
    }

    /** Answers the request, on the calling thread, until the connection breaks or is ended. */
    void write() throws IOException {
        // The peer says nothing more; a read notices at once when it goes, a write only later.
        connection.disableReadTimeout();
        Thread.ofVirtual()
                .name("peer-end-of-" + Long.toHexString(to))
                .start(() -> {
                    connection.awaitPeerClose();
                    close();
                });
        var chunks = PeerHeaders.response(local, HTTP_OK).writeChunked(connection.out());
        var out = new DataOutputStream(chunks);
        out.flush();
        List<byte[]> batch = new ArrayList<>();
        try {
            while (queue.drainTo(batch, local.settings().pingInterval().toNanos())) {
                write(out, batch);
                batch.clear();
            }
        } catch (InterruptedException e) {
            throw new AssertionError("nobody interrupts this thread", e);
        }
    }

    private void write(DataOutputStream out, List<byte[]> batch) throws IOException {
        if (batch.isEmpty()) streamType.keepAlive(out);
        long bytes = 0;
        for (byte[] message : batch) {
            streamType.write(out, message);
            bytes += message.length;
        }
        out.flush();
        local.metrics().sent(to, bytes);
    }

    /** Drops what waits, and cuts the connection. Any thread. */
    void close() {
        local.metrics().sendFailed(to, queue.suspend());
        queue.close();
        connection.close();
    }
}
