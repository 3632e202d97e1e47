package io.quorate.api.http.grpc.server;

import io.grpc.Drainable;
import io.quorate.api.http.grpc.GrpcMessageCodec;
import io.quorate.api.http.http2.Http2Writer;
import io.quorate.api.http.http2.OutboundStream;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.BufferCharge;
import io.quorate.api.http.memory.ServerMemory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Sends one gRPC message in chunks. The next chunk is allocated only when the client has accepted
 * the previous ones and the server has memory for it. Not thread-safe.
 */
final class ChunkedMessageSender extends OutputStream {
    private static final byte[] EMPTY = {};

    /** The size of a chunk for a client that keeps up, which fills the write buffer. */
    private static final int LARGE_CHUNK_BYTES = 2 * Http2Writer.CHUNK_BYTES;

    private final Http2Writer writer;
    private final OutboundStream stream;
    private final ServerMemory memory;
    private final BufferCharge chunkCharge;

    private byte @Nullable [] headers;
    private byte[] chunk = EMPTY;
    private int position;

    /** The bytes of the message and its prefix that have not been queued. */
    private long remainingBytes;

    private boolean started;
    private boolean abandoned;

    ChunkedMessageSender(Http2Writer writer, OutboundStream stream, ServerMemory memory) {
        this.writer = writer;
        this.stream = stream;
        this.memory = memory;
        this.chunkCharge = new BufferCharge(memory);
    }

    /**
     * Sends a message, blocking until its last chunk is queued.
     *
     * @param responseHeaders the header block to send with the first chunk; null if it was sent
     * @param message {@code available()} must return its exact length
     * @return false if the stream has ended, or the server had no memory for too long
     * @throws IOException if the message differs from its declared length
     */
    boolean send(byte @Nullable [] responseHeaders, InputStream message) throws IOException {
        headers = responseHeaders;
        byte[] prefix = new byte[GrpcMessageCodec.PREFIX_BYTES];
        Http2Frames.putInt(prefix, 1, message.available());
        remainingBytes = (long) prefix.length + message.available();
        try (chunkCharge) {
            write(prefix);
            // Reading from protobuf's stream would first serialize the whole message to an array.
            if (message instanceof Drainable drainable) {
                drainable.drainTo(this);
            } else {
                readFrom(message);
            }
        } catch (IOException | RuntimeException e) {
            if (abandoned) return false;
            throw e;
        }
        if (remainingBytes > 0) {
            throw new IOException("serialized message is shorter than its declared length");
        }
        return true;
    }

    /** Returns whether a part of the message has been queued. */
    boolean hasStarted() {
        return started;
    }

    private void readFrom(InputStream message) throws IOException {
        while (remainingBytes > 0) {
            ensureChunk();
            int count = message.read(chunk, position, chunk.length - position);
            if (count < 0) return;
            advance(count);
        }
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        if (length > remainingBytes - position) {
            throw new IOException("serialized message is longer than its declared length");
        }
        for (int copied = 0; copied < length; ) {
            ensureChunk();
            int count = Math.min(length - copied, chunk.length - position);
            System.arraycopy(bytes, offset + copied, chunk, position, count);
            copied += count;
            advance(count);
        }
    }

    private void ensureChunk() throws IOException {
        if (chunk.length > 0) return;
        abandoned = !writer.awaitChunkCapacity(stream);
        int length = (int) Math.min(remainingBytes, LARGE_CHUNK_BYTES);
        if (!abandoned && !tryChargeLargeChunk(length)) {
            length = (int) Math.min(remainingBytes, Http2Writer.CHUNK_BYTES);
            abandoned = !awaitCharge(length);
        }
        if (abandoned) throw new IOException("the stream has ended");
        chunk = new byte[length];
    }

    /** Charges a chunk if the client's windows can take all of it and memory is plentiful. */
    private boolean tryChargeLargeChunk(int length) {
        return writer.sendableBytes(stream) >= length
                && chunkCharge.tryResize(length, ServerMemory.Priority.OPPORTUNISTIC);
    }

    private boolean awaitCharge(int length) {
        return memory.await(
                () -> chunkCharge.tryResize(length, ServerMemory.Priority.BULK),
                () -> writer.hasEnded(stream));
    }

    /** Records that bytes were added to the chunk, and queues it once it is full. */
    private void advance(int count) {
        position += count;
        if (position < chunk.length) return;
        if (!started) writer.beginChunkedMessage(stream, remainingBytes);
        started = true;
        writer.offer(stream, headers, chunk, null);
        chunkCharge.forceResize(0);
        remainingBytes -= chunk.length;
        headers = null;
        chunk = EMPTY;
        position = 0;
        if (remainingBytes == 0) writer.flush();
    }
}
