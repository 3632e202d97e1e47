package io.quorate.engine.service.host.grpc;

import io.grpc.Status;
import io.helidon.common.buffers.BufferData;
import io.helidon.http.http2.Http2Flag;
import io.helidon.http.http2.Http2FrameHeader;
import io.helidon.http.http2.Http2FrameTypes;
import io.helidon.http.http2.Http2RstStream;
import io.helidon.http.http2.Http2StreamState;
import io.helidon.http.http2.Http2WindowUpdate;
import io.helidon.webserver.http2.spi.Http2SubProtocolSelector;
import io.quorate.engine.service.host.call.Statuses;
import io.quorate.engine.service.host.connection.GuardedConnection;
import io.quorate.engine.service.host.connection.GuardedStream;
import io.quorate.engine.service.host.memory.Charge;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;

/**
 * Stands between an HTTP/2 stream and helidon-grpc's handler.
 *
 * <p>It checks each message's prefix and reserves memory before Helidon allocates a buffer (ADR 4,
 * D10 and D14). It keeps the stream open until both sides have ended it, so that a call can be
 * rejected early (D9) or completed by another thread. Confined to the stream's thread, except for
 * {@link #buffers}.
 */
final class GrpcStream implements Http2SubProtocolSelector.SubProtocolHandler {
    private static final ScopedValue<GrpcStream> CURRENT = ScopedValue.newInstance();
    private static final int PREFIX_BYTES = 5;

    /** A request exists in Helidon's buffer, and as an array that waits for the plugin. */
    private static final int REQUEST_COPIES = 2;

    private final Http2SubProtocolSelector.SubProtocolHandler delegate;
    private final GuardedConnection connection;
    private final GuardedStream stream;
    private final GrpcStreamWriter writer;
    private final int maxMessageBytes;
    private final ByteBuffer prefix = ByteBuffer.allocate(PREFIX_BYTES);

    /** Null if the call was rejected or its method does not exist. */
    private @Nullable PluginCall<?, ?> call;

    private int missingBytes;
    private int largestMessageBytes;
    private boolean ended;

    GrpcStream(
            Http2SubProtocolSelector.SubProtocolHandler delegate,
            GuardedConnection connection,
            GuardedStream stream,
            GrpcStreamWriter writer,
            int maxMessageBytes) {
        this.delegate = delegate;
        this.connection = connection;
        this.stream = stream;
        this.writer = writer;
        this.maxMessageBytes = maxMessageBytes;
    }

    /** Returns the stream whose call Helidon is starting on this thread. */
    static GrpcStream current() {
        return CURRENT.get();
    }

    GuardedConnection connection() {
        return connection;
    }

    GuardedStream stream() {
        return stream;
    }

    /** Returns the charge for the buffers that Helidon keeps for the stream. */
    Charge buffers() {
        return stream.buffers();
    }

    /** Sets the call that receives the requests, and that is cancelled with the stream. */
    void attach(PluginCall<?, ?> startedCall) {
        call = startedCall;
        stream.whenCancelled(() -> startedCall.fail(Status.CANCELLED));
    }

    @Override
    public void init() {
        if (stream.isCancelled()) return;
        try {
            ScopedValue.where(CURRENT, this).run(delegate::init);
        } catch (RuntimeException e) {
            connection.close(true);
        }
    }

    @Override
    public Http2StreamState streamState() {
        return ended || stream.isCancelled() ? Http2StreamState.CLOSED : Http2StreamState.OPEN;
    }

    @Override
    public void rstStream(Http2RstStream reset) {
        // The connection has already cancelled the stream.
    }

    @Override
    public void windowUpdate(Http2WindowUpdate update) {
        // The writer polls the window.
    }

    @Override
    public void data(Http2FrameHeader header, BufferData data) {
        boolean endOfStream = header.flags(Http2FrameTypes.DATA).endOfStream();
        if (call != null) forward(call, data, endOfStream);
        if (!endOfStream) return;
        try {
            writer.awaitEnd();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        ended = true;
    }

    private void forward(PluginCall<?, ?> target, BufferData data, boolean endOfStream) {
        while (data.available() > 0 && !target.isClosed()) {
            if (missingBytes > 0) {
                byte[] part = new byte[Math.min(missingBytes, data.available())];
                data.read(part);
                missingBytes -= part.length;
                send(part, 0);
            } else if (!prefix.put((byte) data.read()).hasRemaining()) {
                Status status = admitMessage();
                if (status.isOk()) send(prefix.array().clone(), 0);
                else target.fail(status);
                prefix.clear();
            }
        }
        if (!endOfStream || target.isClosed()) return;
        if (missingBytes == 0 && prefix.position() == 0) send(new byte[0], Http2Flag.END_OF_STREAM);
        else target.fail(Status.INTERNAL.withDescription("the request ends within a message"));
    }

    private Status admitMessage() {
        if (prefix.get(0) != 0) {
            return Status.UNIMPLEMENTED.withDescription("compression is not supported");
        }
        long length = Integer.toUnsignedLong(prefix.getInt(1));
        if (length > maxMessageBytes) {
            return Statuses.tooLarge("the request", length, maxMessageBytes);
        }
        if (length > largestMessageBytes) {
            if (!buffers().add(REQUEST_COPIES * (length - largestMessageBytes))) {
                return Statuses.OVERLOADED;
            }
            largestMessageBytes = (int) length;
        }
        missingBytes = (int) length;
        return Status.OK;
    }

    private void send(byte[] bytes, int flags) {
        delegate.data(
                Http2FrameHeader.create(
                        bytes.length, Http2FrameTypes.DATA, Http2Flag.DataFlags.create(flags), 0),
                BufferData.create(bytes));
    }
}
