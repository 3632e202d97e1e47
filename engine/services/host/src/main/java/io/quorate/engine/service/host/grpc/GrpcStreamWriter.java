package io.quorate.engine.service.host.grpc;

import io.grpc.Status;
import io.helidon.common.buffers.BufferData;
import io.helidon.http.WritableHeaders;
import io.helidon.http.http2.FlowControl;
import io.helidon.http.http2.Http2Flag;
import io.helidon.http.http2.Http2FrameData;
import io.helidon.http.http2.Http2FrameHeader;
import io.helidon.http.http2.Http2FrameTypes;
import io.helidon.http.http2.Http2Headers;
import io.helidon.http.http2.Http2StreamWriter;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.engine.service.host.connection.GuardedConnection;
import io.quorate.engine.service.host.connection.GuardedStream;
import io.quorate.engine.service.host.connection.LargeHeaders;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.Lock;

/**
 * Writes the frames of one gRPC response. Unlike Helidon's writer, it checks and consumes the
 * flow-control window atomically (ADR 4, D1), and stops waiting when the stream is cancelled.
 */
final class GrpcStreamWriter implements Http2StreamWriter {
    private static final long MAX_POLL_MILLIS = 64;

    private final Http2StreamWriter delegate;
    private final GuardedConnection connection;
    private final GuardedStream stream;
    private final CountDownLatch ended = new CountDownLatch(1);

    GrpcStreamWriter(
            Http2StreamWriter delegate, GuardedConnection connection, GuardedStream stream) {
        this.delegate = delegate;
        this.connection = connection;
        this.stream = stream;
        stream.whenCancelled(ended::countDown);
    }

    /** Blocks until the trailers have been written or the stream is cancelled. */
    void awaitEnd() throws InterruptedException {
        ended.await();
    }

    @Override
    public void write(Http2FrameData frame) {
        delegate.write(frame);
    }

    @Override
    public void writeData(Http2FrameData frame, FlowControl.Outbound window) {
        long deadlineNanos = System.nanoTime() + connection.stallTimeout().toNanos();
        long pollMillis = 1;
        try {
            while (frame.data().available() > 0 && !stream.isCancelled()) {
                if (writeChunk(frame, window)) {
                    pollMillis = 1;
                } else if (System.nanoTime() - deadlineNanos > 0) {
                    throw Status.RESOURCE_EXHAUSTED
                            .withDescription("the client does not read its responses")
                            .asRuntimeException();
                } else {
                    // Helidon's own wait for a window update does not end when a stream is reset.
                    Thread.sleep(pollMillis);
                    pollMillis = Math.min(2 * pollMillis, MAX_POLL_MILLIS);
                }
            }
        } catch (InterruptedException e) {
            throw Status.CANCELLED.asRuntimeException();
        }
    }

    /** Writes as much as the window allows, and returns false if it is empty. */
    private boolean writeChunk(Http2FrameData frame, FlowControl.Outbound window)
            throws InterruptedException {
        Lock lock = connection.sendWindowLock();
        lock.lockInterruptibly();
        try {
            int length =
                    Math.min(
                            frame.data().available(),
                            Math.min(
                                    window.getRemainingWindowSize(),
                                    Http2Frames.DEFAULT_MAX_FRAME_BYTES));
            if (length <= 0) return false;
            byte[] chunk = new byte[length];
            frame.data().read(chunk);
            window.decrementWindowSize(length);
            var header =
                    Http2FrameHeader.create(
                            length,
                            Http2FrameTypes.DATA,
                            Http2Flag.DataFlags.create(0),
                            frame.header().streamId());
            delegate.write(new Http2FrameData(header, BufferData.create(chunk)));
            return true;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public int writeHeaders(
            Http2Headers headers,
            int streamId,
            Http2Flag.HeaderFlags flags,
            FlowControl.Outbound window) {
        try {
            if (headers.httpHeaders() instanceof WritableHeaders<?> fields) {
                LargeHeaders.excludeFromTable(fields);
            }
            return stream.isCancelled()
                    ? 0
                    : delegate.writeHeaders(headers, streamId, flags, window);
        } finally {
            if (flags.endOfStream()) {
                stream.onResponseEnd();
                ended.countDown();
            }
        }
    }

    @Override
    public int writeHeaders(
            Http2Headers headers,
            int streamId,
            Http2Flag.HeaderFlags flags,
            Http2FrameData data,
            FlowControl.Outbound window) {
        throw new UnsupportedOperationException("helidon-grpc writes headers and data separately");
    }
}
