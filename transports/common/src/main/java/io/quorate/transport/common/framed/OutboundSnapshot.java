package io.quorate.transport.common.framed;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportException;
import io.quorate.transport.common.PeerUrls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;

/** Sends one snapshot to a peer, on its own connection and thread. */
final class OutboundSnapshot implements Runnable {
    private final Peer peer;
    private final byte[] header;
    private final SnapshotBody body;
    private final TransportEnv env;
    private final PeerDialer dialer;
    private final CompletableFuture<Void> result;
    private volatile @Nullable FramedConnection connection;
    private volatile boolean cancelled;

    OutboundSnapshot(
            Peer peer,
            byte[] header,
            SnapshotBody body,
            TransportEnv env,
            PeerDialer dialer,
            CompletableFuture<Void> result) {
        this.peer = peer;
        this.header = header;
        this.body = body;
        this.env = env;
        this.dialer = dialer;
        this.result = result;
    }

    long peerId() {
        return peer.memberId();
    }

    /** Cancels the transfer and fails its future. */
    void cancel() {
        cancelled = true;
        FramedConnection activeConnection = connection;
        if (activeConnection != null) activeConnection.close();
    }

    @Override
    public void run() {
        // The body is closed before the future completes.
        IOException failure = null;
        try (body;
                FramedConnection activeConnection = dial()) {
            connection = activeConnection;
            // Checked after the assignment, so that a concurrent cancel() cannot miss the
            // connection.
            if (cancelled) throw new IOException("the peer was removed, or the transport closed");
            sendSnapshot(activeConnection);
        } catch (IOException e) {
            failure = e;
        } catch (RuntimeException | Error e) {
            failure = new IOException("cannot read the snapshot: " + e, e);
        }
        if (failure == null) {
            result.complete(null);
        } else {
            env.metrics().sendFailed(peer.memberId(), 1);
            result.completeExceptionally(
                    new TransportException(
                            "failed to send snapshot to peer %x: %s"
                                    .formatted(peer.memberId(), failure.getMessage()),
                            failure));
        }
    }

    private FramedConnection dial() throws IOException {
        IOException lastFailure = PeerUrls.noDialableUrlException();
        for (MemberUrl url : PeerUrls.validUrls(peer)) {
            try {
                return dialer.dial(peer, url, Handshake.ConnectionType.SNAPSHOT);
            } catch (IOException e) {
                lastFailure = e;
            }
        }
        throw lastFailure;
    }

    private void sendSnapshot(FramedConnection activeConnection) throws IOException {
        CompletableFuture<Void> response = new CompletableFuture<>();
        MemberScope.virtualThread()
                .name("snapshot-response-reader-" + Long.toHexString(peer.memberId()))
                .start(() -> readResponse(activeConnection, response));
        activeConnection.codec().write(FrameCodec.Kind.SNAPSHOT_HEADER, header);
        try (ChunkOutputStream chunkStream =
                new ChunkOutputStream(
                        activeConnection, bytes -> env.metrics().sent(peerId(), bytes))) {
            body.writeTo(chunkStream);
            chunkStream.finish();
        } catch (IOException | RuntimeException | Error e) {
            // The receiver's rejection is more informative than the broken pipe that follows it.
            if (response.isCompletedExceptionally()) awaitResponse(response);
            abort(activeConnection, e);
            throw e;
        }
        awaitResponse(response);
    }

    private static void awaitResponse(CompletableFuture<Void> response) throws IOException {
        Throwable failure = response.handle((done, thrown) -> thrown).join();
        if (failure instanceof IOException e) throw e;
        if (failure != null) throw new IOException(failure);
    }

    private static void abort(FramedConnection activeConnection, Throwable cause) {
        try {
            activeConnection
                    .codec()
                    .write(FrameCodec.Kind.SNAPSHOT_ABORT, String.valueOf(cause.getMessage()));
            activeConnection.codec().flush();
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    private static void readResponse(
            FramedConnection activeConnection, CompletableFuture<Void> response) {
        try {
            while (!response.isDone()) {
                FrameCodec.Frame frame =
                        activeConnection.codec().read(FrameCodec.MAX_HANDSHAKE_BYTES);
                switch (frame.kind()) {
                    case SNAPSHOT_ACCEPTED -> response.complete(null);
                    case SNAPSHOT_REJECTED ->
                            throw new IOException(
                                    "the peer rejected the snapshot: " + frame.text());
                    // A keep-alive.
                    case PONG -> {}
                    default -> throw new IOException("unexpected response frame " + frame.kind());
                }
            }
        } catch (IOException e) {
            response.completeExceptionally(e);
            // Aborts a write that is blocked because the peer has stopped reading.
            activeConnection.close();
        }
    }

    /** Counts transferred bytes. */
    interface ByteCounter {
        void add(long bytes);
    }

    /** Splits the output into frames of bounded size. */
    private static final class ChunkOutputStream extends OutputStream {
        private static final int CHUNK_BYTES = 256 << 10;

        private final FramedConnection connection;
        private final ByteCounter counter;
        private final byte[] chunk = new byte[CHUNK_BYTES];
        private int bufferedBytes;

        ChunkOutputStream(FramedConnection connection, ByteCounter counter) {
            this.connection = connection;
            this.counter = counter;
        }

        @Override
        public void write(int b) throws IOException {
            if (bufferedBytes == CHUNK_BYTES) sendChunk();
            chunk[bufferedBytes++] = (byte) b;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            int position = offset;
            while (position < offset + length) {
                if (bufferedBytes == CHUNK_BYTES) sendChunk();
                int count = Math.min(CHUNK_BYTES - bufferedBytes, offset + length - position);
                System.arraycopy(bytes, position, chunk, bufferedBytes, count);
                bufferedBytes += count;
                position += count;
            }
        }

        private void sendChunk() throws IOException {
            connection.codec().write(FrameCodec.Kind.SNAPSHOT_CHUNK, chunk, bufferedBytes);
            counter.add(bufferedBytes);
            bufferedBytes = 0;
        }

        void finish() throws IOException {
            if (bufferedBytes > 0) sendChunk();
            connection.codec().write(FrameCodec.Kind.SNAPSHOT_END);
            connection.codec().flush();
        }
    }
}
