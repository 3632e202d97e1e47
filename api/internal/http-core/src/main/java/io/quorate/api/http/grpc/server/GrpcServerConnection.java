package io.quorate.api.http.grpc.server;

import static io.quorate.api.http.http2.frame.Http2FrameValidator.PRIORITY_BYTES;
import static io.quorate.api.http.http2.frame.Http2FrameValidator.protocolError;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.quorate.api.http.GrpcTimeout;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.grpc.GrpcHeaders;
import io.quorate.api.http.grpc.MessageDeframer;
import io.quorate.api.http.grpc.ReassemblyBudget;
import io.quorate.api.http.hpack.HpackDecoder;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.ByteSink;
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

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
    /** A WINDOW_UPDATE is sent once the window size divided by this value has been received. */
    private static final int WINDOW_UPDATE_DIVISOR = 4;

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

    private static final int HEADER_TABLE_BYTES = 4096;
    private static final long KEEPALIVE_PING = 0x716b_6565_7061_6c76L;
    private static final long DRAIN_PING = 0x7164_7261_696e_696eL;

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
    private final HttpHandler httpHandler;
    private final Http2Writer writer;
    private final Http2FrameReader frameReader;
    private final HpackDecoder hpack;
    private final HeaderBlockAssembler headerAssembler;
    private final KeepAliveEnforcer keepAliveEnforcer;
    private final FloodGuard resetGuard;
    private final FloodGuard controlFrameGuard;
    private final ReassemblyBudget budget;
    private final AtomicLong bufferedBytes = new AtomicLong();
    private final AtomicLong streamCostBytes = new AtomicLong();
    private final RecentStreams recentStreams = new RecentStreams();
    private final ConcurrentHashMap<Integer, ServerStream> calls = new ConcurrentHashMap<>();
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
                    writer.queueUnlimitedControlFrame(Http2Frames.ping(false, KEEPALIVE_PING));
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
    private boolean settingsSeen;

    /**
     * Whether the client has sent a plain HTTP request. Browsers do not follow gRPC's ping policy.
     */
    private boolean plainHttpSeen;

    private int receiveWindow;
    private int unacknowledgedBytes;

    GrpcServerConnection(
            GrpcServer server, ByteSink sink, Attributes attributes, HttpHandler httpHandler) {
        this.server = server;
        this.settings = server.settings();
        this.sink = sink;
        this.attributes = attributes;
        this.httpHandler = httpHandler;
        this.writer =
                new Http2Writer(
                        sink,
                        server.executor(),
                        bytes -> server.trafficListener().sent((int) bytes),
                        settings.streamQueueBytes(),
                        settings.outboundBufferBytes(),
                        this::abort,
                        this::startDeferred);
        this.frameReader = new Http2FrameReader(Http2Frames.preface(), this::onFrame);
        this.hpack = new HpackDecoder(HEADER_TABLE_BYTES, settings.maxHeaderListBytes());
        this.headerAssembler =
                new HeaderBlockAssembler(
                        settings.maxHeaderListBytes() + Http2Frames.DEFAULT_MAX_FRAME_BYTES);
        Deadline.Ticker ticker = server.ticker();
        long floodIntervalNanos = settings.floodInterval().toNanos();
        this.keepAliveEnforcer = new KeepAliveEnforcer(settings, ticker);
        this.resetGuard =
                new FloodGuard("resets", settings.maxResets(), floodIntervalNanos, ticker);
        this.controlFrameGuard =
                new FloodGuard(
                        "control frames", settings.maxControlFrames(), floodIntervalNanos, ticker);
        this.budget =
                new ReassemblyBudget(
                        Math.max(settings.maxMessageBytes(), settings.inboundBufferBytes() / 4));
        this.lastReadNanos = ticker.nanoTime();
        this.receiveWindow = Http2Frames.DEFAULT_WINDOW_BYTES;
        this.keepAlive =
                new KeepAliveManager(
                        keepAliveAdapter,
                        ticker,
                        settings.keepAliveInterval(),
                        settings.keepAliveTimeout());
        writer.queueUnlimitedControlFrame(initialSettings());
        int extraWindow = settings.connectionWindowBytes() - Http2Frames.DEFAULT_WINDOW_BYTES;
        if (extraWindow > 0) {
            writer.queueUnlimitedControlFrame(Http2Frames.windowUpdate(0, extraWindow));
            receiveWindow += extraWindow;
        }
        keepAlive.start();
        writer.flush();
    }

    private byte[] initialSettings() {
        List<Integer> entries = new ArrayList<>();
        if (settings.maxConcurrentStreams() != GrpcServerSettings.UNLIMITED_STREAMS) {
            entries.add(Http2Frames.SETTING_MAX_CONCURRENT_STREAMS);
            entries.add((int) settings.maxConcurrentStreams());
        }
        entries.add(Http2Frames.SETTING_INITIAL_WINDOW_SIZE);
        entries.add(settings.streamWindowBytes());
        entries.add(Http2Frames.SETTING_MAX_HEADER_LIST_SIZE);
        entries.add(settings.maxHeaderListBytes());
        return Http2Frames.settings(entries.stream().mapToInt(Integer::intValue).toArray());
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
        server.trafficListener().received(length);
        try {
            frameReader.receive(bytes, offset, length);
        } catch (Http2ConnectionException e) {
            fail(e);
        }
        return phase != Phase.CLOSED;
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
    }

    /** Returns whether the client has opened any stream. */
    public boolean hasReceivedRequest() {
        return lastStreamId > 0;
    }

    private boolean onFrame(int type, int flags, int stream, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (headerAssembler.isInProgress()
                && (type != Http2Frames.CONTINUATION || stream != headerAssembler.stream())) {
            throw protocolError("header block interrupted by another frame");
        }
        if (!settingsSeen && type != Http2Frames.SETTINGS) {
            throw protocolError("the first frame is not SETTINGS");
        }
        switch (type) {
            case Http2Frames.DATA -> onData(flags, stream, payload, offset, length);
            case Http2Frames.HEADERS -> onHeaders(flags, stream, payload, offset, length);
            case Http2Frames.CONTINUATION -> onContinuation(flags, payload, offset, length);
            case Http2Frames.PRIORITY -> onPriority(stream, payload, offset, length);
            case Http2Frames.RST_STREAM -> onRstStream(stream, length);
            case Http2Frames.SETTINGS -> onSettings(flags, stream, payload, offset, length);
            case Http2Frames.PUSH_PROMISE -> throw protocolError("PUSH_PROMISE from a client");
            case Http2Frames.PING -> onPing(flags, stream, payload, offset, length);
            case Http2Frames.GOAWAY -> onGoAway(stream, length);
            case Http2Frames.WINDOW_UPDATE -> onWindowUpdate(stream, payload, offset, length);
            default ->
                    controlFrameGuard.recordEvent(); // Unknown types are ignored (RFC 9113 §5.5).
        }
        return phase != Phase.CLOSED;
    }

    private void onData(int flags, int stream, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        requireNonIdleStream(stream, "DATA");
        consumeConnectionWindow(length);
        int start = Http2FrameValidator.dataStart(flags, offset);
        int end = Http2FrameValidator.contentEnd(flags, payload, offset, length, start);
        boolean endStream = (flags & Http2Frames.FLAG_END_STREAM) != 0;
        boolean maySend = recentStreams.state(stream) == RecentStreams.State.MAY_SEND;
        if (endStream) recentStreams.recordEnded(stream);
        ServerStream call = calls.get(stream);
        if (call == null) {
            // The stream has been closed or reset, which the client may not know yet.
            if (length == 0 || !maySend) controlFrameGuard.recordEvent();
            if (!maySend) {
                writer.queueControlFrame(
                        Http2Frames.resetStream(stream, Http2ErrorCode.STREAM_CLOSED));
            }
            return;
        }
        if (call.outboundStream().remoteClosed) {
            resetStream(call, Http2ErrorCode.STREAM_CLOSED);
            return;
        }
        if (!call.requestHeaders().acceptContent(end - start, endStream)) {
            resetStream(call, Http2ErrorCode.PROTOCOL_ERROR);
            return;
        }
        if (start == end && !endStream) {
            controlFrameGuard.recordEvent();
        }
        call.onData(payload, start, end - start, length, endStream);
        if (bufferedBytes.get() > settings.inboundBufferBytes()) {
            call.fail(
                    Status.RESOURCE_EXHAUSTED.withDescription(
                            "grpc: connection holds more than "
                                    + settings.inboundBufferBytes()
                                    + " bytes of unread requests"));
        }
    }

    /**
     * Replenishes the connection window as data arrives. It bounds only the data in flight; see
     * {@link GrpcServerSettings}.
     */
    private void consumeConnectionWindow(int length) throws Http2ConnectionException {
        receiveWindow -= length;
        if (receiveWindow < 0) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FLOW_CONTROL_ERROR, "DATA exceeds the connection window");
        }
        unacknowledgedBytes += length;
        if (unacknowledgedBytes >= settings.connectionWindowBytes() / WINDOW_UPDATE_DIVISOR) {
            writer.queueControlFrame(Http2Frames.windowUpdate(0, unacknowledgedBytes));
            receiveWindow += unacknowledgedBytes;
            unacknowledgedBytes = 0;
        }
    }

    private void onHeaders(int flags, int stream, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (stream == 0 || stream % 2 == 0) {
            throw protocolError("HEADERS on stream " + stream);
        }
        int start = Http2FrameValidator.fragmentStart(flags, offset);
        int end = Http2FrameValidator.contentEnd(flags, payload, offset, length, start);
        if ((flags & Http2Frames.FLAG_PRIORITY) != 0) {
            checkDependency(stream, payload, start - PRIORITY_BYTES);
        }
        boolean endStream = (flags & Http2Frames.FLAG_END_STREAM) != 0;
        if ((flags & Http2Frames.FLAG_END_HEADERS) != 0) {
            onHeaderBlock(stream, endStream, payload, start, end - start);
        } else {
            headerAssembler.begin(stream, endStream, payload, start, end - start);
        }
    }

    private void onContinuation(int flags, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (!headerAssembler.isInProgress()) {
            throw protocolError("CONTINUATION without HEADERS");
        }
        headerAssembler.add(payload, offset, length);
        if ((flags & Http2Frames.FLAG_END_HEADERS) != 0) {
            int stream = headerAssembler.stream();
            boolean endStream = headerAssembler.endStream();
            byte[] block = headerAssembler.block();
            int blockLength = headerAssembler.length();
            headerAssembler.reset();
            onHeaderBlock(stream, endStream, block, 0, blockLength);
        }
    }

    /** Handles a complete header block: request headers or trailers. */
    private void onHeaderBlock(
            int stream, boolean endStream, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        ReceivedHeaders headers = hpack.decode(payload, offset, length);
        if (stream <= lastStreamId) {
            onTrailers(stream, endStream, headers);
            return;
        }
        if (phase == Phase.CLOSING || phase == Phase.CLOSED) {
            // The final GOAWAY has told the client that this stream will not be processed.
            return;
        }
        lastStreamId = stream;
        recentStreams.recordOpened(stream);
        if (endStream) recentStreams.recordEnded(stream);
        onRequest(stream, endStream, headers);
    }

    private void onTrailers(int stream, boolean endStream, ReceivedHeaders trailers)
            throws Http2ConnectionException {
        RecentStreams.State state = recentStreams.state(stream);
        if (endStream) recentStreams.recordEnded(stream);
        ServerStream call = calls.get(stream);
        if (call == null) {
            switch (state) {
                case MAY_SEND -> controlFrameGuard.recordEvent();
                case SKIPPED -> throw protocolError("stream " + stream + " after " + lastStreamId);
                case ENDED ->
                        throw new Http2ConnectionException(
                                Http2ErrorCode.STREAM_CLOSED, "HEADERS on closed stream " + stream);
            }
        } else if (call.outboundStream().remoteClosed) {
            resetStream(call, Http2ErrorCode.STREAM_CLOSED);
        } else if (!endStream
                || trailers.isMalformedTrailers()
                || !call.requestHeaders().acceptContent(0, true)) {
            resetStream(call, Http2ErrorCode.PROTOCOL_ERROR);
        } else {
            call.onRequestEnd();
        }
    }

    private void onRequest(int stream, boolean endStream, ReceivedHeaders headers)
            throws Http2ConnectionException {
        if (headers.isTooLarge()) {
            sendImmediateResponse(
                    stream,
                    endStream,
                    GrpcHeaders.httpError(
                            431,
                            Status.INTERNAL.withDescription(
                                    "header list larger than "
                                            + settings.maxHeaderListBytes()
                                            + " bytes")));
        } else if (headers.isMalformedRequest() || !headers.acceptContent(0, endStream)) {
            resetGuard.recordEvent();
            writer.queueControlFrame(
                    Http2Frames.resetStream(stream, Http2ErrorCode.PROTOCOL_ERROR));
        } else if (!headers.hasGrpcContentType()) {
            openHttpStream(stream, endStream, headers);
        } else if (!headers.method().equals("POST")) {
            sendImmediateResponse(
                    stream,
                    endStream,
                    GrpcHeaders.httpError(
                            405,
                            Status.INTERNAL.withDescription(
                                    "invalid gRPC request method \""
                                            + truncate(headers.method())
                                            + '"')));
        } else {
            openGrpcStream(stream, endStream, headers);
        }
    }

    /** Handles a request that is not gRPC. */
    private void openHttpStream(int stream, boolean endStream, ReceivedHeaders headers)
            throws Http2ConnectionException {
        HttpRequest request =
                new HttpRequest(
                        headers.method(), headers.path(), headers.fieldsWithHost(), attributes);
        if (!httpHandler.canHandle(request)) {
            sendImmediateResponse(
                    stream,
                    endStream,
                    GrpcHeaders.httpError(
                            415,
                            Status.INTERNAL.withDescription(
                                    "invalid gRPC request content-type \""
                                            + truncate(headers.firstValue("content-type"))
                                            + '"')));
            return;
        }
        if (isAtCapacity(headers)) {
            refuseStream(stream);
            return;
        }
        plainHttpSeen = true;
        PlainHttpStream call = new PlainHttpStream(this, stream, headers, request);
        register(call);
        call.open(httpHandler);
        if (endStream) {
            call.onRequestEnd();
        }
    }

    /**
     * Returns whether a new stream would exceed the limit on concurrent streams or on buffered
     * bytes.
     */
    private boolean isAtCapacity(ReceivedHeaders headers) {
        return calls.size() >= settings.maxConcurrentStreams()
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

    private void register(ServerStream call) {
        streamCostBytes.addAndGet(streamCost(call.requestHeaders()));
        calls.put(call.outboundStream().id, call);
    }

    /** Removes and returns a stream, or returns null if it was not open. */
    private @Nullable ServerStream unregister(int stream) {
        ServerStream call = calls.remove(stream);
        if (call != null) streamCostBytes.addAndGet(-streamCost(call.requestHeaders()));
        return call;
    }

    private void refuseStream(int stream) throws Http2ConnectionException {
        resetGuard.recordEvent();
        writer.queueControlFrame(Http2Frames.resetStream(stream, Http2ErrorCode.REFUSED_STREAM));
    }

    private void openGrpcStream(int stream, boolean endStream, ReceivedHeaders headers)
            throws Http2ConnectionException {
        if (isAtCapacity(headers)) {
            refuseStream(stream);
            return;
        }
        Optional<ServerMethodDefinition<?, ?>> method = server.methods().find(headers.path());
        if (method.isEmpty()) {
            sendImmediateResponse(
                    stream,
                    endStream,
                    GrpcHeaders.trailers(
                            server.methods().unimplementedStatus(truncate(headers.path())),
                            new Metadata(),
                            false));
            return;
        }
        OptionalLong timeout;
        try {
            timeout = GrpcTimeout.parse(headers.firstValue("grpc-timeout"));
        } catch (IllegalArgumentException e) {
            sendImmediateResponse(
                    stream,
                    endStream,
                    GrpcHeaders.httpError(400, Status.INTERNAL.withDescription(e.getMessage())));
            return;
        }
        startGrpcCall(stream, endStream, method.get(), headers, timeout);
    }

    private <ReqT, RespT> void startGrpcCall(
            int stream,
            boolean endStream,
            ServerMethodDefinition<ReqT, RespT> method,
            ReceivedHeaders headers,
            OptionalLong timeout) {
        Context.CancellableContext context =
                timeout.isEmpty()
                        ? Context.ROOT.withCancellation()
                        : Context.ROOT.withDeadline(
                                Deadline.after(
                                        timeout.getAsLong(), TimeUnit.NANOSECONDS, server.ticker()),
                                server.timer());
        GrpcServerCall<ReqT, RespT> call =
                new GrpcServerCall<>(this, stream, method, headers, context);
        register(call);
        if (timeout.isPresent()) {
            context.addListener(
                    cancelledContext -> {
                        if (cancelledContext.cancellationCause() instanceof TimeoutException) {
                            call.onDeadline();
                        }
                    },
                    server.executor());
        }
        if (endStream) {
            call.onRequestEnd();
        } else {
            call.onRegistered();
        }
    }

    /**
     * Responds to a request that is not dispatched to a handler. The response counts as a control
     * frame, so a client that triggers thousands of them without reading is treated as a flood.
     */
    private void sendImmediateResponse(int stream, boolean endStream, byte[] fields)
            throws Http2ConnectionException {
        byte[] block = writer.withTableSizeUpdate(fields);
        byte[] frame = new byte[Http2Frames.HEADER_BYTES + block.length];
        int flags = Http2Frames.FLAG_END_HEADERS | Http2Frames.FLAG_END_STREAM;
        Http2Frames.putHeader(frame, 0, block.length, Http2Frames.HEADERS, flags, stream);
        System.arraycopy(block, 0, frame, Http2Frames.HEADER_BYTES, block.length);
        writer.queueControlFrame(frame);
        if (!endStream) {
            writer.queueControlFrame(Http2Frames.resetStream(stream, Http2ErrorCode.NO_ERROR));
        }
    }

    private void onPriority(int stream, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        controlFrameGuard.recordEvent();
        if (stream == 0) throw protocolError("PRIORITY on stream 0");
        if (length != PRIORITY_BYTES) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FRAME_SIZE_ERROR, "malformed PRIORITY");
        }
        checkDependency(stream, payload, offset);
    }

    /** Priorities are ignored, but a stream must not depend on itself (RFC 7540 §5.3.1). */
    private static void checkDependency(int stream, byte[] payload, int offset)
            throws Http2ConnectionException {
        if ((Http2Frames.getInt(payload, offset) & 0x7fffffff) == stream) {
            throw protocolError("stream " + stream + " depends on itself");
        }
    }

    private void onRstStream(int stream, int length) throws Http2ConnectionException {
        if (length != 4) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FRAME_SIZE_ERROR, "malformed RST_STREAM");
        }
        requireNonIdleStream(stream, "RST_STREAM");
        recentStreams.recordEnded(stream);
        ServerStream call = unregister(stream);
        if (call == null) {
            controlFrameGuard.recordEvent();
            return;
        }
        // Cancelling a watch after it has delivered events is normal. Resetting thousands of
        // streams before any response is a Rapid Reset attack (CVE-2023-44487).
        if (!writer.hasResponded(call.outboundStream())) {
            resetGuard.recordEvent();
        }
        call.cancel();
        closeIfDone();
    }

    private void onSettings(int flags, int stream, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        boolean ack = (flags & Http2Frames.FLAG_ACK) != 0;
        Http2FrameValidator.checkSettingsFrame(ack, stream, length);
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
                controlFrameGuard.recordEvents(1 + calls.size() / STREAMS_PER_CONTROL_FRAME);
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
        List<OutboundStream> outboundStreams = new ArrayList<>(calls.size());
        calls.values().forEach(call -> outboundStreams.add(call.outboundStream()));
        return outboundStreams;
    }

    private void onPing(int flags, int stream, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (stream != 0) throw protocolError("PING on a stream");
        if (length != 8) {
            throw new Http2ConnectionException(Http2ErrorCode.FRAME_SIZE_ERROR, "malformed PING");
        }
        long opaqueData = Http2Frames.getLong(payload, offset);
        controlFrameGuard.recordEvent();
        if ((flags & Http2Frames.FLAG_ACK) != 0) {
            if (opaqueData == DRAIN_PING) {
                server.executor().execute(this::sendFinalGoAway);
            }
            return;
        }
        if (!plainHttpSeen) {
            if (writer.takeStreamFramesSent()) {
                keepAliveEnforcer.resetStrikes();
            }
            keepAliveEnforcer.onPing(!calls.isEmpty());
        }
        writer.queueControlFrame(Http2Frames.ping(true, opaqueData));
    }

    /** Validates a client's GOAWAY. Its active calls run to completion. */
    private void onGoAway(int stream, int length) throws Http2ConnectionException {
        if (stream != 0) throw protocolError("GOAWAY on a stream");
        if (length < 8) {
            throw new Http2ConnectionException(Http2ErrorCode.FRAME_SIZE_ERROR, "malformed GOAWAY");
        }
        controlFrameGuard.recordEvent();
    }

    private void onWindowUpdate(int stream, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (length != 4) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FRAME_SIZE_ERROR, "malformed WINDOW_UPDATE");
        }
        int increment = Http2Frames.getInt(payload, offset) & 0x7fffffff;
        if (stream == 0) {
            if (increment == 0) {
                throw protocolError("WINDOW_UPDATE of 0");
            }
            writer.connectionWindowUpdate(increment);
            return;
        }
        requireNonIdleStream(stream, "WINDOW_UPDATE");
        ServerStream call = calls.get(stream);
        if (call == null) {
            return;
        }
        if (increment == 0) {
            resetStream(call, Http2ErrorCode.PROTOCOL_ERROR);
        } else if (!writer.streamWindowUpdate(call.outboundStream(), increment)) {
            resetStream(call, Http2ErrorCode.FLOW_CONTROL_ERROR);
        }
    }

    private void requireNonIdleStream(int stream, String frameType)
            throws Http2ConnectionException {
        if (stream == 0 || stream % 2 == 0 || stream > lastStreamId && phase != Phase.CLOSING) {
            throw protocolError(frameType + " on idle stream " + stream);
        }
    }

    /**
     * Resets a stream because of a client error. This also counts toward the reset limit, because a
     * client can provoke it at will.
     */
    private void resetStream(ServerStream call, Http2ErrorCode code)
            throws Http2ConnectionException {
        resetGuard.recordEvent();
        unregister(call.outboundStream().id);
        if (!writer.abort(call.outboundStream(), code)) {
            // The response ended concurrently.
            writer.queueControlFrame(Http2Frames.resetStream(call.outboundStream().id, code));
        }
        call.cancel();
        closeIfDone();
    }

    /**
     * Truncates client input that is echoed in a response, so that the response fits in one frame.
     */
    private static String truncate(String text) {
        return text.length() <= 256 ? text : text.substring(0, 256) + "...";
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

    MessageDeframer newDeframer(int stream, int initialDemand) {
        return new MessageDeframer(
                settings.streamWindowBytes(),
                settings.maxMessageBytes(),
                initialDemand,
                bufferedBytes,
                budget,
                increment -> {
                    // Any thread may free window space, and the client may be blocked until it
                    // receives the update.
                    writer.queueUnlimitedControlFrame(Http2Frames.windowUpdate(stream, increment));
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

    private void startDeferred() {
        for (var task = deferredTasks.poll(); task != null; task = deferredTasks.poll()) {
            execute(task);
        }
    }

    private void execute(Runnable task) {
        writer.taskStarted();
        server.executor().execute(task);
    }

    /** Unregisters a closed stream. Called with the writer's lock held. */
    void onStreamClosed(int stream) {
        unregister(stream);
        if (phase == Phase.CLOSING && calls.isEmpty()) {
            server.executor().execute(this::closeIfDone);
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
        cancelCalls();
        keepAlive.stop();
        closeSink();
        server.onConnectionClosed(this);
    }

    private void cancelCalls() {
        for (Integer stream : calls.keySet()) {
            ServerStream call = unregister(stream);
            if (call != null) {
                call.cancel();
            }
        }
        startDeferred();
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
     * one. A connection that was never used closes immediately.
     *
     * <p>The shutdown has two steps (RFC 9113 §6.8). First, a GOAWAY with the maximum stream ID and
     * a PING are sent. Once the PING is acknowledged, or after 5 s, all requests in flight have
     * arrived, and a final GOAWAY names the last stream.
     */
    public void stop() {
        if (!hasReceivedRequest()) {
            closeWithGoAway(Http2ErrorCode.NO_ERROR, "stopping");
            return;
        }
        synchronized (this) {
            if (phase != Phase.SERVING) {
                return;
            }
            phase = Phase.DRAINING;
        }
        writer.queueUnlimitedControlFrame(
                Http2Frames.goAway(Http2Frames.MAX_STREAM_ID, Http2ErrorCode.NO_ERROR, "stopping"));
        writer.queueUnlimitedControlFrame(Http2Frames.ping(false, DRAIN_PING));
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
        closeIfDone();
    }

    private void closeIfDone() {
        synchronized (this) {
            if (phase != Phase.CLOSING || !calls.isEmpty()) {
                return;
            }
            phase = Phase.CLOSED;
        }
        writer.closeWhenDrained();
        scheduleSinkClose();
        keepAlive.stop();
        server.onConnectionClosed(this);
    }

    /** Returns the number of active calls. */
    public int activeCallCount() {
        return calls.size();
    }

    /** Returns the number of request bytes buffered for all calls. */
    long bufferedBytes() {
        return bufferedBytes.get();
    }
}
