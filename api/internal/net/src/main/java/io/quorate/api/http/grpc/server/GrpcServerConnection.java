package io.quorate.api.http.grpc.server;

import static io.quorate.api.http.http2.frame.Http2FrameValidator.PRIORITY_BYTES;
import static io.quorate.api.http.http2.frame.Http2FrameValidator.protocolError;

import io.grpc.Attributes;
import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.grpc.MessageDeframer;
import io.quorate.api.http.grpc.ReassemblyBudget;
import io.quorate.api.http.hpack.HpackDecoder;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.http.http2.ConnectionReceiveWindow;
import io.quorate.api.http.http2.FloodGuard;
import io.quorate.api.http.http2.Http2Writer;
import io.quorate.api.http.http2.KeepAliveManager;
import io.quorate.api.http.http2.OutboundStream;
import io.quorate.api.http.http2.RecentStreams;
import io.quorate.api.http.http2.frame.HeaderBlockAssembler;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2FrameReader;
import io.quorate.api.http.http2.frame.Http2FrameValidator;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.BufferCharge;
import io.quorate.api.http.memory.ConnectionMemory;
import io.quorate.api.http.memory.ServerMemory;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The server side of one HTTP/2 connection (RFC 9113) that carries gRPC and plain HTTP. It does no
 * I/O: a reader thread supplies input through {@link #receive}, and output goes to a {@link
 * ByteSink}.
 *
 * <p>Only the reader thread may call {@code receive}, {@link #readComplete} and {@code
 * disconnected}; it never blocks on a call, on flow control or on the socket. Any thread may call
 * {@code stop} and {@link #abort}.
 */
public final class GrpcServerConnection {
    /**
     * Each open stream is charged this many bytes against the inbound limit, or the size of its
     * header list if that is larger.
     */
    private static final int MIN_STREAM_COST_BYTES = 1024;

    /**
     * Changing the initial window size visits every open stream, so the flood guard counts one
     * extra control frame for each group of this many streams.
     */
    private static final int STREAMS_PER_CONTROL_FRAME = 256;

    /** The status of a request for which the server has no memory. */
    static final Status OVERLOADED =
            Status.RESOURCE_EXHAUSTED.withDescription(ServerMemory.OVERLOAD_MESSAGE);

    private static final int HEADER_TABLE_BYTES = 4096;
    private static final long KEEPALIVE_PING_PAYLOAD = 0x716b_6565_7061_6c76L;
    private static final long DRAIN_PING_PAYLOAD = 0x7164_7261_696e_696eL;

    /** How long a client may take to acknowledge the shutdown PING, or to read the final GOAWAY. */
    private static final long CLOSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private enum Phase {
        SERVING,
        /** A GOAWAY with stream ID 2^31-1 has been sent. Requests in flight are still accepted. */
        DRAINING,
        /** The final GOAWAY has been sent. Active calls continue, and new streams are ignored. */
        CLOSING,
        CLOSED
    }

    private final GrpcServer server;
    private final GrpcServerSettings settings;
    private final ByteSink sink;
    private final Attributes attributes;
    private final ConnectionMemory memory;
    private final Http2Writer writer;
    private final Http2FrameReader frameReader;
    private final HpackDecoder hpackDecoder;
    private final HeaderBlockAssembler headerAssembler;
    private final ConnectionReceiveWindow receiveWindow;
    private final KeepAliveEnforcer keepAliveEnforcer;
    private final FloodGuard resetGuard;
    private final FloodGuard controlFrameGuard;
    private final StreamOpener streamOpener;
    private final BufferCharge partialInputCharge;
    private final BufferCharge headerTableCharge;
    private final AtomicLong bufferedBytes = new AtomicLong();
    private final AtomicLong streamCostBytes = new AtomicLong();
    private final RecentStreams recentStreams = new RecentStreams();
    private final ConcurrentHashMap<Integer, ServerStream> activeStreams =
            new ConcurrentHashMap<>(2);
    private final ConcurrentLinkedQueue<Runnable> deferredTasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean sinkClosed = new AtomicBoolean();
    private final KeepAliveManager keepAlive;
    private final KeepAliveManager.Connection keepAliveAdapter =
            new KeepAliveManager.Connection() {
                @Override
                public long lastReadNanos() {
                    return lastReadNanos;
                }

                @Override
                public boolean shouldPing() {
                    return true;
                }

                @Override
                public void sendKeepAlivePing() {
                    writer.queueUnlimitedControlFrame(
                            Http2Frames.ping(false, KEEPALIVE_PING_PAYLOAD));
                    writer.flushAsync();
                }

                @Override
                public void onKeepAliveTimeout() {
                    abort();
                }

                @Override
                public Future<?> schedule(Runnable task, long nanos) {
                    return server.schedule(task, nanos);
                }
            };

    private volatile Phase phase = Phase.SERVING;
    private volatile int lastStreamId;
    private volatile long lastReadNanos;
    private volatile int partialInputBytes;
    private boolean settingsSeen;

    GrpcServerConnection(
            GrpcServer server, ByteSink sink, Attributes attributes, HttpHandler httpHandler) {
        this.server = server;
        this.settings = server.settings();
        this.sink = sink;
        this.attributes = attributes;
        this.memory = ConnectionMemory.of(attributes, settings.memory());
        this.writer =
                new Http2Writer(
                        sink,
                        server.executor(),
                        settings.memory(),
                        settings.streamQueueBytes(),
                        settings.outboundBufferBytes(),
                        this::abort,
                        this::startDeferredTasks);
        this.frameReader = new Http2FrameReader(Http2Frames.preface(), this::onFrame);
        this.hpackDecoder =
                new HpackDecoder(HEADER_TABLE_BYTES, GrpcServerSettings.MAX_HEADER_LIST_BYTES);
        this.headerAssembler =
                new HeaderBlockAssembler(
                        GrpcServerSettings.MAX_HEADER_LIST_BYTES
                                + Http2Frames.DEFAULT_MAX_FRAME_BYTES,
                        this::onHeaderBlock);
        this.receiveWindow =
                new ConnectionReceiveWindow(writer, GrpcServerSettings.CONNECTION_WINDOW_BYTES);
        Deadline.Ticker ticker = server.ticker();
        long floodIntervalNanos = GrpcServerSettings.FLOOD_INTERVAL.toNanos();
        this.keepAliveEnforcer = new KeepAliveEnforcer(settings, ticker);
        this.resetGuard =
                new FloodGuard("resets", GrpcServerSettings.MAX_RESETS, floodIntervalNanos, ticker);
        this.controlFrameGuard =
                new FloodGuard(
                        "control frames",
                        GrpcServerSettings.MAX_CONTROL_FRAMES,
                        floodIntervalNanos,
                        ticker);
        this.streamOpener = new StreamOpener(this, httpHandler, resetGuard);
        this.partialInputCharge = new BufferCharge(memory);
        this.headerTableCharge = new BufferCharge(memory);
        this.lastReadNanos = ticker.nanoTime();
        this.keepAlive =
                new KeepAliveManager(
                        keepAliveAdapter,
                        ticker,
                        settings.keepAliveInterval(),
                        settings.keepAliveTimeout());
        writer.queueUnlimitedControlFrame(initialSettings());
        receiveWindow.open();
        keepAlive.start();
        writer.flush();
    }

    private byte[] initialSettings() {
        List<Integer> idsAndValues = new ArrayList<>();
        if (settings.maxConcurrentStreams() != GrpcServerSettings.UNLIMITED_STREAMS) {
            idsAndValues.add(Http2Frames.SETTING_MAX_CONCURRENT_STREAMS);
            idsAndValues.add((int) settings.maxConcurrentStreams());
        }
        idsAndValues.add(Http2Frames.SETTING_INITIAL_WINDOW_SIZE);
        idsAndValues.add(settings.streamWindowBytes());
        idsAndValues.add(Http2Frames.SETTING_MAX_HEADER_LIST_SIZE);
        idsAndValues.add(GrpcServerSettings.MAX_HEADER_LIST_BYTES);
        return Http2Frames.settings(idsAndValues.stream().mapToInt(Integer::intValue).toArray());
    }

    // ---- Reader thread

    /**
     * Processes the next bytes from the client. Input may be split at any byte.
     *
     * @return false if the connection has ended and further input is ignored. The last frames, such
     *     as GOAWAY, may not have been written yet, and {@link #disconnected} discards them. Keep
     *     reading until the sink is closed, which happens within 5 s
     */
    public boolean receive(byte[] bytes, int offset, int length) {
        if (phase == Phase.CLOSED) {
            return false;
        }
        lastReadNanos = server.ticker().nanoTime();
        try {
            frameReader.receive(bytes, offset, length);
            chargeDecoderMemory();
        } catch (Http2ConnectionException e) {
            fail(e);
            // Nothing more is read, and the connection may linger for seconds.
            frameReader.stop();
            headerAssembler.clear();
        }
        return phase != Phase.CLOSED;
    }

    private void chargeDecoderMemory() throws Http2ConnectionException {
        partialInputBytes = frameReader.retainedBytes() + headerAssembler.retainedBytes();
        // Strings take up to three times the size that HPACK counts.
        long tableBytes = 3L * hpackDecoder.tableBytes() - BufferCharge.FREE_BYTES;
        if (!partialInputCharge.tryResize(partialInputBytes)
                || !headerTableCharge.tryResize(tableBytes, ServerMemory.Priority.ESSENTIAL)) {
            settings.memory().connections().recordRejection();
            throw new Http2ConnectionException(
                    Http2ErrorCode.ENHANCE_YOUR_CALM, ServerMemory.OVERLOAD_MESSAGE);
        }
    }

    /** Returns the bytes held for an incomplete frame or header block. Any thread may call it. */
    public int partialInputBytes() {
        return partialInputBytes;
    }

    /**
     * Signals that the reader thread is about to block. Output generated by the preceding frames is
     * flushed on another thread.
     */
    public void readComplete() {
        writer.flushAsync();
    }

    /** Signals that the client has disconnected. All calls are cancelled. */
    public void disconnected() {
        abort();
        // A blocked handler retains this connection, whose buffers are no longer charged.
        frameReader.stop();
        headerAssembler.clear();
        hpackDecoder.clearTable();
    }

    /** Returns the account of this connection and its requests. */
    public ConnectionMemory memory() {
        return memory;
    }

    /** Returns whether the client has opened any stream. */
    public boolean hasReceivedRequest() {
        return lastStreamId > 0;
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
            case Http2Frames.PRIORITY -> onPriority(streamId, payload, offset, length);
            case Http2Frames.RST_STREAM -> onRstStream(streamId, length);
            case Http2Frames.SETTINGS -> onSettings(flags, streamId, payload, offset, length);
            case Http2Frames.PUSH_PROMISE -> throw protocolError("PUSH_PROMISE from a client");
            case Http2Frames.PING -> onPing(flags, streamId, payload, offset, length);
            case Http2Frames.GOAWAY -> onGoAway(streamId, length);
            case Http2Frames.WINDOW_UPDATE -> onWindowUpdate(streamId, payload, offset, length);
            default ->
                    controlFrameGuard.recordEvent(); // Unknown types are ignored (RFC 9113 §5.5).
        }
        return phase != Phase.CLOSED;
    }

    private void onData(int flags, int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        requireNonIdleStream(streamId, "DATA");
        receiveWindow.consume(length);
        int start = Http2FrameValidator.dataStart(flags, offset);
        int end = Http2FrameValidator.contentEnd(flags, payload, offset, length, start);
        boolean endStream = (flags & Http2Frames.FLAG_END_STREAM) != 0;
        boolean maySend = recentStreams.state(streamId) == RecentStreams.State.MAY_SEND;
        if (endStream) recentStreams.recordEnded(streamId);
        ServerStream serverStream = activeStreams.get(streamId);
        if (serverStream == null) {
            // The stream has been closed or reset, which the client may not know yet.
            if (length == 0 || !maySend) controlFrameGuard.recordEvent();
            if (!maySend) {
                writer.queueControlFrame(
                        Http2Frames.resetStream(streamId, Http2ErrorCode.STREAM_CLOSED));
            }
            return;
        }
        if (serverStream.outboundStream().remoteClosed) {
            resetStream(serverStream, Http2ErrorCode.STREAM_CLOSED);
            return;
        }
        if (!serverStream.requestHeaders().acceptContent(end - start, endStream)) {
            resetStream(serverStream, Http2ErrorCode.PROTOCOL_ERROR);
            return;
        }
        if (start == end && !endStream) {
            controlFrameGuard.recordEvent();
        }
        serverStream.onData(payload, start, end - start, length, endStream);
        if (bufferedBytes.get() > settings.inboundBufferBytes()) {
            serverStream.fail(
                    Status.RESOURCE_EXHAUSTED.withDescription(
                            "grpc: connection holds more than "
                                    + settings.inboundBufferBytes()
                                    + " bytes of unread requests"));
        }
    }

    private void onHeaders(int flags, int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (streamId == 0 || streamId % 2 == 0) {
            throw protocolError("HEADERS on stream " + streamId);
        }
        int start = Http2FrameValidator.fragmentStart(flags, offset);
        int end = Http2FrameValidator.contentEnd(flags, payload, offset, length, start);
        if ((flags & Http2Frames.FLAG_PRIORITY) != 0) {
            checkNoSelfDependency(streamId, payload, start - PRIORITY_BYTES);
        }
        headerAssembler.onHeaders(flags, streamId, payload, start, end - start);
    }

    /** Handles a complete header block: request headers or trailers. */
    private void onHeaderBlock(
            int streamId, boolean endStream, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        ReceivedHeaders headers = hpackDecoder.decode(payload, offset, length);
        if (streamId <= lastStreamId) {
            onTrailers(streamId, endStream, headers);
            return;
        }
        if (phase == Phase.CLOSING || phase == Phase.CLOSED) {
            // The final GOAWAY has told the client that this stream will not be processed.
            return;
        }
        lastStreamId = streamId;
        recentStreams.recordOpened(streamId);
        if (endStream) recentStreams.recordEnded(streamId);
        streamOpener.onRequest(streamId, endStream, headers);
    }

    private void onTrailers(int streamId, boolean endStream, ReceivedHeaders trailers)
            throws Http2ConnectionException {
        RecentStreams.State state = recentStreams.state(streamId);
        if (endStream) recentStreams.recordEnded(streamId);
        ServerStream serverStream = activeStreams.get(streamId);
        if (serverStream == null) {
            switch (state) {
                case MAY_SEND -> controlFrameGuard.recordEvent();
                case SKIPPED ->
                        throw protocolError("stream " + streamId + " after " + lastStreamId);
                case ENDED ->
                        throw new Http2ConnectionException(
                                Http2ErrorCode.STREAM_CLOSED,
                                "HEADERS on closed stream " + streamId);
            }
        } else if (serverStream.outboundStream().remoteClosed) {
            resetStream(serverStream, Http2ErrorCode.STREAM_CLOSED);
        } else if (!endStream
                || trailers.isMalformedTrailers()
                || !serverStream.requestHeaders().acceptContent(0, true)) {
            resetStream(serverStream, Http2ErrorCode.PROTOCOL_ERROR);
        } else {
            serverStream.onRequestEnd();
        }
    }

    /**
     * Returns whether a new stream would exceed the limit on concurrent streams or on buffered
     * bytes.
     */
    boolean isAtCapacity(ReceivedHeaders headers) {
        return activeStreams.size() >= settings.maxConcurrentStreams()
                || bufferedBytes.get() + streamCostBytes.get() + streamCost(headers)
                        > settings.inboundBufferBytes();
    }

    /**
     * Returns the bytes that a stream is charged against the inbound limit. The decoded header size
     * is used, because a few bytes of HPACK can expand to a list of the maximum size.
     */
    private static int streamCost(ReceivedHeaders headers) {
        return Math.max(MIN_STREAM_COST_BYTES, headers.listBytes());
    }

    void registerStream(ServerStream serverStream) {
        streamCostBytes.addAndGet(streamCost(serverStream.requestHeaders()));
        activeStreams.put(serverStream.outboundStream().id, serverStream);
    }

    /** Removes and returns a stream, or returns null if it was not open. */
    private @Nullable ServerStream unregisterStream(int streamId) {
        ServerStream serverStream = activeStreams.remove(streamId);
        if (serverStream != null) {
            streamCostBytes.addAndGet(-streamCost(serverStream.requestHeaders()));
            serverStream.memory().cancel();
            serverStream.memory().release();
        }
        return serverStream;
    }

    private void onPriority(int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        controlFrameGuard.recordEvent();
        if (streamId == 0) throw protocolError("PRIORITY on stream 0");
        if (length != PRIORITY_BYTES) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FRAME_SIZE_ERROR, "malformed PRIORITY");
        }
        checkNoSelfDependency(streamId, payload, offset);
    }

    /** Priorities are ignored, but a stream must not depend on itself (RFC 7540 §5.3.1). */
    private static void checkNoSelfDependency(int streamId, byte[] payload, int offset)
            throws Http2ConnectionException {
        if ((Http2Frames.getInt(payload, offset) & 0x7fffffff) == streamId) {
            throw protocolError("stream " + streamId + " depends on itself");
        }
    }

    private void onRstStream(int streamId, int length) throws Http2ConnectionException {
        if (length != 4) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FRAME_SIZE_ERROR, "malformed RST_STREAM");
        }
        requireNonIdleStream(streamId, "RST_STREAM");
        recentStreams.recordEnded(streamId);
        ServerStream serverStream = unregisterStream(streamId);
        if (serverStream == null) {
            controlFrameGuard.recordEvent();
            return;
        }
        // Cancelling a watch after it has delivered events is normal. Resetting thousands of
        // streams before any response is a Rapid Reset attack (CVE-2023-44487).
        boolean responded = writer.hasResponded(serverStream.outboundStream());
        serverStream.cancel();
        if (!responded) resetGuard.recordEvent();
        closeIfDrained();
    }

    private void onSettings(int flags, int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        boolean ack = (flags & Http2Frames.FLAG_ACK) != 0;
        Http2FrameValidator.checkSettingsFrame(ack, streamId, length);
        controlFrameGuard.recordEvent();
        if (!settingsSeen && ack) {
            throw protocolError("the first frame is not SETTINGS");
        }
        settingsSeen = true;
        if (ack) {
            return;
        }
        writer.applySettings(payload, offset, length, this::applySetting);
    }

    private void applySetting(int id, int value) throws Http2ConnectionException {
        switch (id) {
            case Http2Frames.SETTING_INITIAL_WINDOW_SIZE -> {
                Http2FrameValidator.checkInitialWindowSize(value);
                controlFrameGuard.recordEvents(
                        1 + activeStreams.size() / STREAMS_PER_CONTROL_FRAME);
                writer.setInitialWindowSize(value, this::outboundStreams);
            }
            case Http2Frames.SETTING_MAX_FRAME_SIZE -> {
                Http2FrameValidator.checkMaxFrameSize(value);
                writer.setMaxFrameSize(value);
            }
            case Http2Frames.SETTING_ENABLE_PUSH -> {
                if (value != 0 && value != 1) {
                    throw protocolError("SETTINGS_ENABLE_PUSH " + value);
                }
            }
            case Http2Frames.SETTING_HEADER_TABLE_SIZE -> writer.setHeaderTableSize(value);
            default -> {
                // Unknown, or irrelevant to a server.
            }
        }
    }

    private List<OutboundStream> outboundStreams() {
        List<OutboundStream> outboundStreams = new ArrayList<>(activeStreams.size());
        activeStreams
                .values()
                .forEach(serverStream -> outboundStreams.add(serverStream.outboundStream()));
        return outboundStreams;
    }

    private void onPing(int flags, int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (streamId != 0) throw protocolError("PING on a stream");
        if (length != 8) {
            throw new Http2ConnectionException(Http2ErrorCode.FRAME_SIZE_ERROR, "malformed PING");
        }
        long opaqueData = Http2Frames.getLong(payload, offset);
        if ((flags & Http2Frames.FLAG_ACK) != 0) {
            controlFrameGuard.recordEvent();
            if (opaqueData == DRAIN_PING_PAYLOAD) {
                server.executor().execute(this::sendFinalGoAway);
            }
            return;
        }
        // While grpc-go receives data, it sends one PING per round trip to estimate the bandwidth.
        if (writer.getAndClearStreamFramesSent()) keepAliveEnforcer.resetStrikes();
        else controlFrameGuard.recordEvent();
        if (!streamOpener.hasSeenPlainHttp()) keepAliveEnforcer.onPing(!activeStreams.isEmpty());
        writer.queueControlFrame(Http2Frames.ping(true, opaqueData));
    }

    /** Validates a client's GOAWAY. Its active calls run to completion. */
    private void onGoAway(int streamId, int length) throws Http2ConnectionException {
        if (streamId != 0) throw protocolError("GOAWAY on a stream");
        if (length < 8) {
            throw new Http2ConnectionException(Http2ErrorCode.FRAME_SIZE_ERROR, "malformed GOAWAY");
        }
        controlFrameGuard.recordEvent();
    }

    private void onWindowUpdate(int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        int increment = Http2FrameValidator.windowIncrement(streamId, payload, offset, length);
        if (streamId == 0) {
            writer.increaseConnectionWindow(increment);
            return;
        }
        requireNonIdleStream(streamId, "WINDOW_UPDATE");
        ServerStream serverStream = activeStreams.get(streamId);
        if (serverStream == null) {
            return;
        }
        if (increment == 0) {
            resetStream(serverStream, Http2ErrorCode.PROTOCOL_ERROR);
        } else if (!writer.increaseStreamWindow(serverStream.outboundStream(), increment)) {
            resetStream(serverStream, Http2ErrorCode.FLOW_CONTROL_ERROR);
        }
    }

    private void requireNonIdleStream(int streamId, String frameType)
            throws Http2ConnectionException {
        if (streamId == 0
                || streamId % 2 == 0
                || streamId > lastStreamId && phase != Phase.CLOSING) {
            throw protocolError(frameType + " on idle stream " + streamId);
        }
    }

    /**
     * Resets a stream because of a client error. This also counts toward the reset limit, because a
     * client can provoke it at will.
     */
    private void resetStream(ServerStream serverStream, Http2ErrorCode code)
            throws Http2ConnectionException {
        resetGuard.recordEvent();
        unregisterStream(serverStream.outboundStream().id);
        if (!writer.abort(serverStream.outboundStream(), code)) {
            // The response ended concurrently, so the writer did not send RST_STREAM.
            writer.queueControlFrame(
                    Http2Frames.resetStream(serverStream.outboundStream().id, code));
        }
        serverStream.cancel();
        closeIfDrained();
    }

    // ---- Package-private support for calls

    GrpcServer server() {
        return server;
    }

    GrpcServerSettings settings() {
        return settings;
    }

    Http2Writer writer() {
        return writer;
    }

    Attributes attributes() {
        return attributes;
    }

    MessageDeframer newDeframer(int streamId, int initialDemand, ReassemblyBudget budget) {
        return new MessageDeframer(
                settings.streamWindowBytes(),
                settings.maxMessageBytes(),
                initialDemand,
                bufferedBytes,
                budget,
                increment -> {
                    // Any thread may free window space, and the client may be blocked until it
                    // receives the update.
                    writer.queueUnlimitedControlFrame(
                            Http2Frames.windowUpdate(streamId, increment));
                    writer.flushAsync();
                });
    }

    /** Adjusts the number of buffered request bytes by a positive or negative amount. */
    void addBufferedBytes(int bytes) {
        bufferedBytes.addAndGet(bytes);
    }

    /**
     * Runs a call's pending callbacks on the executor.
     *
     * @param deferrable true if the call has not started, in which case it is deferred while too
     *     many response bytes are queued
     */
    void dispatch(Runnable task, boolean deferrable) {
        if (deferrable && writer.isOverloaded()) {
            deferredTasks.add(task);
            if (writer.isOverloaded() || !deferredTasks.remove(task)) {
                return;
            }
        }
        execute(task);
    }

    private void startDeferredTasks() {
        for (var task = deferredTasks.poll(); task != null; task = deferredTasks.poll()) {
            execute(task);
        }
    }

    private void execute(Runnable task) {
        writer.taskStarted();
        server.executor().execute(task);
    }

    /**
     * Resets a stream whose response cannot be completed, and cancels its handler. INTERNAL_ERROR
     * tells the client that the outcome is unknown, and lets etcd's clients resume a watch.
     */
    void abandon(ServerStream serverStream) {
        writer.abort(serverStream.outboundStream(), Http2ErrorCode.INTERNAL_ERROR);
        onStreamClosed(serverStream.outboundStream().id);
        serverStream.cancel();
        writer.flushAsync();
    }

    /** Abandons a stream because the server has no memory for its output. */
    void abandonForOverload(ServerStream serverStream) {
        settings.memory().connections().recordRejection();
        abandon(serverStream);
    }

    /** Ends the streams whose client holds memory without making progress. */
    void evictStalledStreams() {
        for (ServerStream serverStream : activeStreams.values()) {
            boolean holdsReservation = serverStream.memory().reservedBytes() > 0;
            if (writer.checkStalled(serverStream.outboundStream(), holdsReservation)) {
                // On another thread, because a handler may block while it is cancelled.
                server.executor().execute(() -> abandonForOverload(serverStream));
            } else {
                serverStream.checkInputStalled();
            }
        }
    }

    /** Unregisters a closed stream. Called with the writer's lock held. */
    void onStreamClosed(int streamId) {
        unregisterStream(streamId);
        if (phase == Phase.CLOSING && activeStreams.isEmpty()) {
            server.executor().execute(this::closeIfDrained);
        }
    }

    // ---- Shutdown

    /** Closes the connection because of a connection error. */
    private void fail(Http2ConnectionException e) {
        closeWithGoAway(e.code, String.valueOf(e.getMessage()));
    }

    /** Cancels all calls, sends a final GOAWAY and closes the connection. */
    void closeWithGoAway(Http2ErrorCode code, String debugMessage) {
        synchronized (this) {
            if (phase == Phase.CLOSED) {
                return;
            }
            phase = Phase.CLOSED;
        }
        cancelCalls();
        writer.queueUnlimitedControlFrame(Http2Frames.goAway(lastStreamId, code, debugMessage));
        writer.closeWhenDrained();
        scheduleSinkClose();
        keepAlive.stop();
        server.onConnectionClosed(this);
    }

    /**
     * Closes the connection immediately, without GOAWAY, because the socket is unusable.
     * Idempotent.
     */
    public void abort() {
        synchronized (this) {
            phase = Phase.CLOSED;
        }
        writer.shutDown(List.of());
        partialInputCharge.close();
        headerTableCharge.close();
        cancelCalls();
        keepAlive.stop();
        closeSink();
        server.onConnectionClosed(this);
    }

    private void cancelCalls() {
        for (Integer streamId : activeStreams.keySet()) {
            ServerStream serverStream = unregisterStream(streamId);
            if (serverStream != null) {
                serverStream.cancel();
            }
        }
        startDeferredTasks();
    }

    private void scheduleSinkClose() {
        server.schedule(this::closeSink, CLOSE_TIMEOUT_NANOS);
    }

    private void closeSink() {
        if (sinkClosed.compareAndSet(false, true)) {
            sink.close();
        }
    }

    /**
     * Starts a graceful shutdown. Active calls continue, and the connection closes after the last
     * one. That includes an unused connection, whose first requests may be in flight.
     *
     * <p>The shutdown has two steps (RFC 9113 §6.8). First, a GOAWAY with the maximum stream ID and
     * a PING are sent. Once the PING is acknowledged, or after 5 s, all requests in flight have
     * arrived, and a final GOAWAY names the last stream.
     */
    public void stop() {
        synchronized (this) {
            if (phase != Phase.SERVING) {
                return;
            }
            phase = Phase.DRAINING;
        }
        writer.queueUnlimitedControlFrame(
                Http2Frames.goAway(Http2Frames.MAX_STREAM_ID, Http2ErrorCode.NO_ERROR, "stopping"));
        writer.queueUnlimitedControlFrame(Http2Frames.ping(false, DRAIN_PING_PAYLOAD));
        writer.flushAsync();
        server.schedule(this::sendFinalGoAway, CLOSE_TIMEOUT_NANOS);
    }

    private void sendFinalGoAway() {
        synchronized (this) {
            if (phase != Phase.DRAINING) {
                return;
            }
            phase = Phase.CLOSING;
        }
        writer.queueUnlimitedControlFrame(
                Http2Frames.goAway(lastStreamId, Http2ErrorCode.NO_ERROR, "stopping"));
        writer.flushAsync();
        closeIfDrained();
    }

    private void closeIfDrained() {
        synchronized (this) {
            if (phase != Phase.CLOSING || !activeStreams.isEmpty()) {
                return;
            }
            phase = Phase.CLOSED;
        }
        writer.closeOutputWhenDrained();
        scheduleSinkClose();
        keepAlive.stop();
        server.onConnectionClosed(this);
    }

    /** Returns the number of active calls. */
    public int activeCallCount() {
        return activeStreams.size();
    }

    /** Returns the number of request bytes buffered for all calls. */
    long bufferedBytes() {
        return bufferedBytes.get();
    }
}
