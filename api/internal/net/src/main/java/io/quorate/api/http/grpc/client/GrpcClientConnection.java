package io.quorate.api.http.grpc.client;

import static io.quorate.api.http.http2.frame.Http2FrameValidator.protocolError;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.api.http.grpc.MessageDeframer;
import io.quorate.api.http.grpc.ReassemblyBudget;
import io.quorate.api.http.hpack.HpackDecoder;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.http.http2.ConnectionReceiveWindow;
import io.quorate.api.http.http2.Http2Writer;
import io.quorate.api.http.http2.KeepAliveManager;
import io.quorate.api.http.http2.OutboundStream;
import io.quorate.api.http.http2.frame.HeaderBlockAssembler;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2FrameReader;
import io.quorate.api.http.http2.frame.Http2FrameValidator;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.ServerMemory;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;

/**
 * The client side of one HTTP/2 connection (RFC 9113) that carries gRPC. It is an {@code
 * io.grpc.Channel} to a single server, without I/O, name resolution or reconnection: a reader
 * thread supplies input through {@link #receive}, and output goes to a {@link ByteSink}.
 *
 * <p>The first call is sent in the same write as the preface and SETTINGS, without waiting for the
 * server's SETTINGS. Calls beyond the server's limit of concurrent streams are queued. After 2^30
 * calls, no stream ID is left (RFC 9113 §5.1.1), and the connection drains as after a GOAWAY.
 *
 * <p>Only the reader thread may call {@code receive}, {@link #readComplete} and {@code
 * disconnected}; it never blocks on a call, on flow control or on the socket. All other methods are
 * thread-safe.
 */
public final class GrpcClientConnection extends Channel {
    /**
     * Receives connection state changes. Each method is called at most once, on any thread and with
     * no lock held, and must not block.
     */
    public interface Listener {
        /** Called when the server's first SETTINGS frame arrives. */
        default void onEstablished() {}

        /**
         * Called when the connection stops accepting new calls. Active calls continue.
         *
         * @param reason ends with the debug data of the server's GOAWAY frame, if there was one
         */
        default void onGoAway(String reason) {}

        /**
         * Called when all calls have ended and the sink is closed.
         *
         * @param reason the status with which remaining calls were failed
         */
        default void onClosed(Status reason) {}
    }

    /**
     * Set to true for a call whose threads must not write to the socket. A write can block, and an
     * interrupt of a virtual thread or of a channel's thread then closes the connection.
     */
    public static final CallOptions.Key<Boolean> ASYNC_WRITES =
            CallOptions.Key.createWithDefault("async-writes", false);

    private static final int MAX_STREAM_ID = Integer.MAX_VALUE;
    private static final int HEADER_TABLE_BYTES = 4096;
    private static final long KEEPALIVE_PING_PAYLOAD = 0x716b_6565_7061_6c76L;

    private final ByteSink sink;
    private final GrpcClientSettings settings;
    private final String authority;
    private final boolean tls;
    private final Executor executor;
    private final ScheduledExecutorService scheduler;
    private final Deadline.Ticker ticker;
    private final Listener listener;
    private final Http2Writer writer;
    private final Http2FrameReader frameReader;
    private final HpackDecoder hpackDecoder;
    private final HeaderBlockAssembler headerAssembler;
    private final ConnectionReceiveWindow receiveWindow;
    private final AtomicLong bufferedBytes = new AtomicLong();
    private final ConcurrentHashMap<Integer, GrpcClientCall<?, ?>> callsByStreamId =
            new ConcurrentHashMap<>();

    /** All active calls, including those that have no stream yet. */
    private final Set<GrpcClientCall<?, ?>> calls = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean closed = new AtomicBoolean();
    private final AtomicBoolean goingAway = new AtomicBoolean();
    private final AtomicLong earlyResetCount = new AtomicLong();
    private final KeepAliveManager keepAlive;

    /** Set when the last stream ID is assigned, and cleared by the thread that starts draining. */
    private final AtomicBoolean drainDue = new AtomicBoolean();

    private volatile Status closeStatus = Status.UNAVAILABLE.withDescription("connection closed");
    private volatile boolean draining;
    private volatile long lastReadNanos;

    /**
     * The thread that is currently in {@link #receive}. Its writes are flushed by {@link
     * #readComplete}.
     */
    private volatile @Nullable Thread readerThread;

    private boolean settingsSeen;

    /**
     * Creates a connection. Nothing is written before the first call or {@link #flush}.
     *
     * @param authority the host and port for the {@code :authority} pseudo-header
     * @param tls whether the sink is encrypted, which determines {@code :scheme}
     * @param executor runs listener callbacks, unless a call has its own executor, and writes on
     *     behalf of the reader thread; normally one virtual thread per task. With a direct executor
     *     the reader thread writes itself, and blocks while the server does not read
     * @param scheduler runs short deadline and keepalive tasks; the caller remains responsible for
     *     shutting it down
     * @param ticker the clock that the timer uses
     */
    public GrpcClientConnection(
            ByteSink sink,
            GrpcClientSettings settings,
            String authority,
            boolean tls,
            Executor executor,
            ScheduledExecutorService scheduler,
            Deadline.Ticker ticker,
            Listener listener) {
        this.sink = sink;
        this.settings = settings;
        this.authority = authority;
        this.tls = tls;
        this.executor = executor;
        this.scheduler = scheduler;
        this.ticker = ticker;
        this.listener = listener;
        this.writer =
                new Http2Writer(
                        sink,
                        executor,
                        ServerMemory.UNLIMITED,
                        GrpcClientSettings.STREAM_QUEUE_BYTES,
                        Long.MAX_VALUE,
                        () -> abort(Status.UNAVAILABLE.withDescription("error writing: closed")),
                        () -> {});
        this.frameReader = new Http2FrameReader(new byte[0], this::onFrame);
        this.hpackDecoder =
                new HpackDecoder(HEADER_TABLE_BYTES, GrpcClientSettings.MAX_HEADER_LIST_BYTES);
        this.headerAssembler =
                new HeaderBlockAssembler(
                        GrpcClientSettings.MAX_HEADER_LIST_BYTES
                                + Http2Frames.DEFAULT_MAX_FRAME_BYTES,
                        this::onHeaderBlock);
        this.receiveWindow = new ConnectionReceiveWindow(writer, settings.connectionWindowBytes());
        this.lastReadNanos = ticker.nanoTime();
        this.keepAlive =
                new KeepAliveManager(
                        new KeepAliveAdapter(),
                        ticker,
                        settings.keepAliveInterval(),
                        settings.keepAliveTimeout());
        writer.queueUnlimitedControlFrame(Http2Frames.preface());
        writer.queueUnlimitedControlFrame(
                Http2Frames.settings(
                        Http2Frames.SETTING_ENABLE_PUSH,
                        0,
                        Http2Frames.SETTING_INITIAL_WINDOW_SIZE,
                        settings.streamWindowBytes(),
                        Http2Frames.SETTING_MAX_HEADER_LIST_SIZE,
                        GrpcClientSettings.MAX_HEADER_LIST_BYTES));
        receiveWindow.open();
        keepAlive.start();
    }

    /**
     * Creates a call. The supported options are the deadline, executor, authority, compressor and
     * message size limits. Pass credentials as metadata.
     *
     * <p>{@code sendMessage} blocks while the call's queue exceeds its limit. {@code sendMessage},
     * {@code start} and {@code halfClose} may also block on the socket; see {@link #ASYNC_WRITES}.
     *
     * <p>A direct executor avoids a thread handoff, but the listener then runs on the reader thread
     * and must not block.
     */
    @Override
    public <ReqT, RespT> ClientCall<ReqT, RespT> newCall(
            MethodDescriptor<ReqT, RespT> method, CallOptions options) {
        return new GrpcClientCall<>(this, method, options);
    }

    @Override
    public String authority() {
        return authority;
    }

    /** Writes pending output, for example to send the preface before the first call. */
    public void flush() {
        // The reader thread must not block. Output from its callbacks is coalesced into one later
        // write.
        if (readerThread != Thread.currentThread()) {
            writer.flush();
        }
    }

    void flushAsync() {
        if (readerThread != Thread.currentThread()) writer.flushAsync();
    }

    /**
     * Returns how many calls the client has ended before their first response. A server takes many
     * of them for a Rapid Reset attack (CVE-2023-44487), and closes the connection.
     */
    public long earlyResetCount() {
        return earlyResetCount.get();
    }

    void onEarlyReset() {
        earlyResetCount.incrementAndGet();
    }

    /** Returns whether new calls can be started. */
    public boolean isUsable() {
        return !draining && !closed.get() && writer.canOpenStreams();
    }

    /** Returns the number of active calls, including those waiting for a stream. */
    public int activeCallCount() {
        return calls.size();
    }

    // ---- Reader thread

    /**
     * Processes the next bytes from the server. Input may be split at any byte.
     *
     * @return false if the connection is closed and the caller should stop reading
     */
    public boolean receive(byte[] bytes, int offset, int length) {
        if (closed.get()) {
            return false;
        }
        lastReadNanos = ticker.nanoTime();
        readerThread = Thread.currentThread();
        try {
            frameReader.receive(bytes, offset, length);
        } catch (Http2ConnectionException e) {
            writer.queueUnlimitedControlFrame(
                    Http2Frames.goAway(0, e.code, String.valueOf(e.getMessage())));
            writer.closeWhenDrained();
            abort(
                    Status.UNAVAILABLE.withDescription(
                            "HTTP/2 connection error " + e.code + ": " + e.getMessage()));
        } finally {
            readerThread = null;
        }
        return !closed.get();
    }

    /**
     * Signals that the reader thread is about to block. Output generated by the preceding frames is
     * flushed on another thread.
     */
    public void readComplete() {
        writer.flushAsync();
    }

    /** Signals that the server has disconnected. All calls fail with UNAVAILABLE. */
    public void disconnected(String reason) {
        abort(Status.UNAVAILABLE.withDescription(reason));
    }

    /** Signals that the reader thread has failed. All calls fail with {@link #toStatus}. */
    public void failed(Throwable failure) {
        abort(toStatus(failure));
    }

    /**
     * Returns the status for an unexpected failure within the client, which is its cause:
     * RESOURCE_EXHAUSTED for an {@link OutOfMemoryError}, and otherwise UNKNOWN. Clients retry
     * neither.
     */
    public static Status toStatus(Throwable failure) {
        Status status =
                failure instanceof OutOfMemoryError
                        ? Status.RESOURCE_EXHAUSTED.withDescription(
                                "the client ran out of memory ("
                                        + failure.getMessage()
                                        + "); read fewer keys at a time, or give it a larger heap")
                        : Status.UNKNOWN.withDescription("the client failed: " + failure);
        return status.withCause(failure);
    }

    private boolean onFrame(
            int type, int flags, int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        headerAssembler.checkFrameOrder(type, streamId);
        if (!settingsSeen && type != Http2Frames.SETTINGS) {
            throw protocolError("the first frame is not SETTINGS");
        }
        switch (type) {
            case Http2Frames.DATA -> onData(flags, streamId, payload, offset, length);
            case Http2Frames.HEADERS -> onHeaders(flags, streamId, payload, offset, length);
            case Http2Frames.CONTINUATION ->
                    headerAssembler.onContinuation(flags, payload, offset, length);
            case Http2Frames.RST_STREAM -> onRstStream(streamId, payload, offset, length);
            case Http2Frames.SETTINGS -> onSettings(flags, streamId, payload, offset, length);
            case Http2Frames.PUSH_PROMISE ->
                    throw protocolError("PUSH_PROMISE although push is disabled");
            case Http2Frames.PING -> onPing(flags, streamId, payload, offset, length);
            case Http2Frames.GOAWAY -> onGoAway(streamId, payload, offset, length);
            case Http2Frames.WINDOW_UPDATE -> onWindowUpdate(streamId, payload, offset, length);
            default -> {
                // Clients ignore PRIORITY, and unknown frame types must be ignored (RFC 9113 §5.5).
            }
        }
        return !closed.get();
    }

    private void onData(int flags, int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (streamId == 0) {
            throw protocolError("DATA on stream 0");
        }
        receiveWindow.consume(length);
        int start = Http2FrameValidator.dataStart(flags, offset);
        int end = Http2FrameValidator.contentEnd(flags, payload, offset, length, start);
        GrpcClientCall<?, ?> call = callsByStreamId.get(streamId);
        if (call != null) {
            // The call is null if it has been cancelled. The server may not know that yet, so its
            // data is ignored.
            boolean endStream = (flags & Http2Frames.FLAG_END_STREAM) != 0;
            call.onData(payload, start, end - start, length, endStream);
        }
    }

    private void onHeaders(int flags, int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (streamId == 0) {
            throw protocolError("HEADERS on stream 0");
        }
        int start = Http2FrameValidator.fragmentStart(flags, offset);
        int end = Http2FrameValidator.contentEnd(flags, payload, offset, length, start);
        headerAssembler.onHeaders(flags, streamId, payload, start, end - start);
    }

    private void onHeaderBlock(
            int streamId, boolean endStream, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        // Decodes even for a closed stream, to keep the HPACK table in sync with the server's.
        ReceivedHeaders headers = hpackDecoder.decode(payload, offset, length);
        GrpcClientCall<?, ?> call = callsByStreamId.get(streamId);
        if (call != null) {
            call.onHeaders(headers, endStream);
        }
    }

    private void onRstStream(int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (streamId == 0 || length != 4) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FRAME_SIZE_ERROR, "malformed RST_STREAM");
        }
        GrpcClientCall<?, ?> call = callsByStreamId.get(streamId);
        if (call != null) {
            call.onReset(Http2Frames.getInt(payload, offset));
        }
    }

    private void onSettings(int flags, int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        boolean ack = (flags & Http2Frames.FLAG_ACK) != 0;
        Http2FrameValidator.checkSettingsFrame(ack, streamId, length);
        if (ack) {
            if (!settingsSeen) {
                throw protocolError("the first frame is not SETTINGS");
            }
            return;
        }
        writer.applySettings(payload, offset, length, this::applySetting);
        if (!settingsSeen) {
            settingsSeen = true;
            listener.onEstablished();
        }
        drainIfStreamIdsExhausted();
    }

    private void applySetting(int id, int value) throws Http2ConnectionException {
        switch (id) {
            case Http2Frames.SETTING_INITIAL_WINDOW_SIZE -> {
                Http2FrameValidator.checkInitialWindowSize(value);
                writer.setInitialWindowSize(value, this::openStreams);
            }
            case Http2Frames.SETTING_MAX_FRAME_SIZE -> {
                Http2FrameValidator.checkMaxFrameSize(value);
                writer.setMaxFrameSize(value);
            }
            case Http2Frames.SETTING_MAX_CONCURRENT_STREAMS ->
                    writer.setMaxConcurrentStreams(Integer.toUnsignedLong(value));
            case Http2Frames.SETTING_HEADER_TABLE_SIZE -> writer.setHeaderTableSize(value);
            default -> {
                // Unknown, or irrelevant to a client.
            }
        }
    }

    private List<OutboundStream> openStreams() {
        List<OutboundStream> outboundStreams = new ArrayList<>(callsByStreamId.size());
        callsByStreamId.values().forEach(call -> outboundStreams.add(call.outboundStream()));
        return outboundStreams;
    }

    private void onPing(int flags, int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (streamId != 0 || length != 8) {
            throw new Http2ConnectionException(Http2ErrorCode.FRAME_SIZE_ERROR, "malformed PING");
        }
        if ((flags & Http2Frames.FLAG_ACK) == 0) {
            long opaqueData = Http2Frames.getLong(payload, offset);
            writer.queueControlFrame(Http2Frames.ping(true, opaqueData));
        }
    }

    /**
     * Handles GOAWAY. The server accepts no new calls, and has not processed streams above the last
     * stream ID.
     */
    private void onGoAway(int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (streamId != 0 || length < 8) {
            throw new Http2ConnectionException(Http2ErrorCode.FRAME_SIZE_ERROR, "malformed GOAWAY");
        }
        int lastStreamId = Http2Frames.getInt(payload, offset) & 0x7fffffff;
        int code = Http2Frames.getInt(payload, offset + 4);
        String description =
                "received GOAWAY: "
                        + Http2ErrorCode.name(code)
                        + ' '
                        + new String(payload, offset + 8, length - 8, StandardCharsets.UTF_8);
        drain(description, lastStreamId);
    }

    /** Must follow each operation that can open a stream, without the writer's lock. */
    private void drainIfStreamIdsExhausted() {
        if (drainDue.get() && drainDue.compareAndSet(true, false)) {
            drain("the connection has no stream IDs left", MAX_STREAM_ID);
        }
    }

    /** Fails the queued calls and those above a stream ID, and closes after the last other call. */
    private void drain(String description, int lastStreamId) {
        startDraining(description);
        for (GrpcClientCall<?, ?> call : calls) {
            int id = call.outboundStream().id;
            if (id == 0 || id > lastStreamId) {
                call.abort(NotProcessedException.unavailableStatus(description));
            }
        }
        closeIfDrained();
    }

    private void startDraining(String description) {
        draining = true;
        writer.disableNewStreams();
        if (goingAway.compareAndSet(false, true)) {
            closeStatus = Status.UNAVAILABLE.withDescription(description);
            listener.onGoAway(description);
        }
    }

    private void onWindowUpdate(int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        int increment = Http2FrameValidator.windowIncrement(streamId, payload, offset, length);
        if (streamId == 0) {
            writer.increaseConnectionWindow(increment);
            return;
        }
        GrpcClientCall<?, ?> call = callsByStreamId.get(streamId);
        if (call == null) {
            return;
        }
        if (increment == 0 || !writer.increaseStreamWindow(call.outboundStream(), increment)) {
            call.abort(Status.INTERNAL.withDescription("invalid WINDOW_UPDATE from the server"));
        }
    }

    // ---- Package-private support for calls

    GrpcClientSettings settings() {
        return settings;
    }

    boolean tls() {
        return tls;
    }

    Http2Writer writer() {
        return writer;
    }

    Executor executor() {
        return executor;
    }

    Future<?> schedule(Runnable task, long nanos) {
        return scheduler.schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    MessageDeframer newDeframer(
            int maxMessageBytes, ReassemblyBudget budget, IntConsumer windowUpdateSender) {
        return new MessageDeframer(
                settings.streamWindowBytes(),
                maxMessageBytes,
                0,
                bufferedBytes,
                budget,
                windowUpdateSender);
    }

    /**
     * Registers a call and opens its stream.
     *
     * @return false if the connection accepts no new calls
     */
    boolean startCall(GrpcClientCall<?, ?> call, byte[] headers) {
        calls.add(call);
        keepAlive.resume();
        if (!draining && writer.openClientStream(call.outboundStream(), headers) && !closed.get()) {
            drainIfStreamIdsExhausted();
            return true;
        }
        calls.remove(call);
        return false;
    }

    /** Registers a call under its newly assigned stream ID. Called with the writer's lock held. */
    void onStreamOpened(GrpcClientCall<?, ?> call, int streamId) {
        callsByStreamId.put(streamId, call);
        if (streamId == MAX_STREAM_ID) drainDue.set(true);
    }

    /** Unregisters a call whose stream is closed. */
    void onCallClosed(GrpcClientCall<?, ?> call) {
        calls.remove(call);
        if (call.outboundStream().id != 0) {
            callsByStreamId.remove(call.outboundStream().id);
        }
        drainIfStreamIdsExhausted();
        if (draining) {
            closeIfDrained();
        }
    }

    /** Returns the status for a call that cannot be started. */
    Status unavailableStatus() {
        return NotProcessedException.unavailableStatus(
                String.valueOf(closeStatus.getDescription()));
    }

    // ---- Shutdown

    private void closeIfDrained() {
        if (draining && calls.isEmpty()) {
            close(closeStatus);
        }
    }

    /**
     * Starts a graceful shutdown: rejects new and queued calls, and closes the connection after the
     * last active one.
     */
    public void shutdown() {
        drain("the client is shutting down", MAX_STREAM_ID);
    }

    /** Closes the connection immediately and fails all calls with the given status. Idempotent. */
    public void shutdownNow(Status reason) {
        draining = true;
        failCalls(reason);
        close(reason);
    }

    private void close(Status reason) {
        if (closed.compareAndSet(false, true)) {
            closeStatus = reason;
            keepAlive.stop();
            writer.queueUnlimitedControlFrame(Http2Frames.goAway(0, Http2ErrorCode.NO_ERROR, ""));
            writer.closeWhenDrained();
            // Closes the socket even if the server has stopped reading.
            schedule(sink::close, TimeUnit.SECONDS.toNanos(1));
            listener.onClosed(reason);
        }
    }

    private void abort(Status reason) {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        closeStatus = draining ? closeStatus : reason;
        draining = true;
        keepAlive.stop();
        writer.shutDown(List.of());
        failCalls(reason);
        sink.close();
        listener.onClosed(reason);
    }

    private void failCalls(Status reason) {
        for (GrpcClientCall<?, ?> call : calls) {
            call.abort(
                    call.outboundStream().id == 0
                            ? NotProcessedException.unavailableStatus(
                                    String.valueOf(reason.getDescription()))
                            : reason);
        }
    }

    private final class KeepAliveAdapter implements KeepAliveManager.Connection {
        @Override
        public long lastReadNanos() {
            return lastReadNanos;
        }

        @Override
        public boolean shouldPing() {
            return settings.keepAliveWithoutCalls() || !calls.isEmpty();
        }

        @Override
        public void sendKeepAlivePing() {
            writer.queueUnlimitedControlFrame(Http2Frames.ping(false, KEEPALIVE_PING_PAYLOAD));
            writer.flushAsync();
        }

        @Override
        public void onKeepAliveTimeout() {
            executor.execute(
                    () -> disconnected("keepalive ping failed to receive ACK within timeout"));
        }

        @Override
        public Future<?> schedule(Runnable task, long nanos) {
            return GrpcClientConnection.this.schedule(task, nanos);
        }
    }
}
