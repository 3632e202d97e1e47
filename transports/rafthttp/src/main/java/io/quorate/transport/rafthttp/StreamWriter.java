package io.quorate.transport.rafthttp;

import static java.net.HttpURLConnection.HTTP_OK;

import io.quorate.api.common.MemberScope;
import io.quorate.transport.common.MessageQueue;

import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Writes queued messages to a stream that a peer has requested. */
final class StreamWriter {
    private final TransportContext context;
    private final long peerId;
    private final StreamType streamType;
    private final PeerConnection connection;
    private final MessageQueue queue;

    StreamWriter(
            TransportContext context,
            long peerId,
            StreamType streamType,
            PeerConnection connection) {
        this.context = context;
        this.peerId = peerId;
        this.streamType = streamType;
        this.connection = connection;
        this.queue = context.newQueue();
    }

    /** Queues a message, and returns false if it is dropped. Thread-safe. */
    boolean offer(byte[] message) {
        return queue.offer(message);
    }

    /** Writes the response on the calling thread until the connection fails or is closed. */
    void write() throws IOException {
        // The peer sends nothing more, but a read detects a disconnect sooner than a write.
        connection.disableReadTimeout();
        MemberScope.virtualThread()
                .name("peer-eof-reader-" + Long.toHexString(peerId))
                .start(() -> {
                    connection.awaitPeerClose();
                    close();
                });
        var chunkedBody =
                PeerHeaders.responseHead(context, HTTP_OK).startChunkedBody(connection.out());
        var out = new DataOutputStream(chunkedBody);
        out.flush();
        List<byte[]> batch = new ArrayList<>();
        try {
            while (queue.drainTo(batch, context.settings().pingInterval().toNanos())) {
                write(out, batch);
                batch.clear();
            }
        } catch (InterruptedException e) {
            throw new AssertionError("unexpected interrupt", e);
        }
    }

    private void write(DataOutputStream out, List<byte[]> batch) throws IOException {
        if (batch.isEmpty()) streamType.writeKeepAlive(out);
        long bytes = 0;
        for (byte[] message : batch) {
            streamType.write(out, message);
            bytes += message.length;
        }
        out.flush();
        context.metrics().sent(peerId, bytes);
    }

    /** Drops the queued messages and closes the connection. Thread-safe. */
    void close() {
        context.metrics().sendFailed(peerId, queue.suspend());
        queue.close();
        connection.close();
    }
}
