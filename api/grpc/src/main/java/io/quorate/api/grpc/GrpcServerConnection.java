package io.quorate.api.grpc;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;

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
 * The server's end of one HTTP/2 connection (RFC 9113), with gRPC and plain HTTP on it. It does no
 * I/O: a reader thread puts bytes in with {@link #receive}, bytes come out at the {@link ByteSink}.
 *
 * <p>Threads: {@code receive}, {@code readPaused} and {@code disconnected} by the one reader
 * thread, which is never blocked by a call, by a window or by the socket; {@code stop} and {@code
 * abandon} by any.
 */
public final class GrpcServerConnection {
    /** How many received bytes may lie between two WINDOW_UPDATEs, as a part of the window. */
    private static final int CREDIT_PART = 4;

    /** The least that an open stream is charged, in bytes; a longer header list is charged. */
    private static final int STREAM_COST = 1024;

    /** A new initial window visits every open stream; this many count as one control frame. */
    private static final int STREAMS_PER_CONTROL_FRAME = 256;

    private static final int HEADER_TABLE_BYTES = 4096;
    private static final int PRIORITY_BYTES = 5;
    private static final long KEEPALIVE_PING = 0x716b_6565_7061_6c76L;
    private static final long DRAIN_PING = 0x7164_7261_696e_696eL;

    /** How long a client may take to answer the PING of a stop, and to take a GOAWAY. */
    private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private enum Phase {
        SERVING,
        /** GOAWAY with 2^31-1 was sent: the last requests under way still come in. */
        DRAINING,
        /** The final GOAWAY was sent: open calls end, nothing new begins. */
        CLOSING,
        CLOSED
    }

    private final GrpcServer server;
    private final ConnectionSettings settings;
    private final ByteSink sink;
    private final Attributes attributes;
    private final HttpCalls http;
    private final Outbound outbound;
    private final FrameReader frames;
    private final HpackDecoder hpack;
    private final HeaderAssembly assembly;
    private final PingPolicy pings;
    private final FloodGuard resets;
    private final FloodGuard controls;
    private final InboundBudget budget;
    private final AtomicLong held = new AtomicLong();
    private final AtomicLong streamCosts = new AtomicLong();
    private final RecentStreams recent = new RecentStreams();
    private final ConcurrentHashMap<Integer, ServerStream> calls = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<Runnable> deferred = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean sinkClosed = new AtomicBoolean();
    private final KeepAlive keepAlive;
    private final KeepAlive.Connection pinged =
            new KeepAlive.Connection() {
                @Override
                public long lastReadNanos() {
                    return lastReadNanos;
                }

                @Override
                public boolean wantsPings() {
                    return true;
                }

                @Override
                public void sendKeepAlivePing() {
                    outbound.urgent(Frames.ping(false, KEEPALIVE_PING));
                    outbound.flushLater();
                }

                @Override
                public void peerIsGone() {
                    abandon();
                }

                @Override
                public Future<?> later(Runnable task, long nanos) {
                    return server.later(task, nanos);
                }
            };

    private volatile Phase phase = Phase.SERVING;
    private volatile int lastStream;
    private volatile long lastReadNanos;
    private boolean settingsSeen;

    /** Whether the client has sent a plain request: browsers ping as they like. */
    private boolean plainSeen;

    private int windowLeft;
    private int credit;

    GrpcServerConnection(GrpcServer server, ByteSink sink, Attributes attributes, HttpCalls http) {
        this.server = server;
        this.settings = server.settings();
        this.sink = sink;
        this.attributes = attributes;
        this.http = http;
        this.outbound =
                new Outbound(
                        sink,
                        server.executor(),
                        n -> server.traffic().sent((int) n),
                        settings.streamQueueBytes(),
                        settings.outboundBufferBytes(),
                        this::abandon,
                        this::startDeferred);
        this.frames = new FrameReader(Frames.preface(), this::frame);
        this.hpack = new HpackDecoder(HEADER_TABLE_BYTES, settings.maxHeaderListBytes());
        this.assembly =
                new HeaderAssembly(settings.maxHeaderListBytes() + Frames.DEFAULT_MAX_FRAME);
        Deadline.Ticker ticker = server.ticker();
        long interval = settings.floodInterval().toNanos();
        this.pings = new PingPolicy(settings, ticker);
        this.resets = new FloodGuard("resets", settings.maxResets(), interval, ticker);
        this.controls =
                new FloodGuard("control frames", settings.maxControlFrames(), interval, ticker);
        this.budget =
                new InboundBudget(
                        Math.max(settings.maxMessageBytes(), settings.inboundBufferBytes() / 4));
        this.lastReadNanos = ticker.nanoTime();
        this.windowLeft = Frames.DEFAULT_WINDOW;
        this.keepAlive =
                new KeepAlive(
                        pinged, ticker, settings.keepAliveInterval(), settings.keepAliveTimeout());
        outbound.urgent(firstSettings());
        int more = settings.connectionWindowBytes() - Frames.DEFAULT_WINDOW;
        if (more > 0) {
            outbound.urgent(Frames.windowUpdate(0, more));
            windowLeft += more;
        }
        keepAlive.start();
        outbound.flush();
    }

    private byte[] firstSettings() {
        List<Integer> s = new ArrayList<>();
        if (settings.maxConcurrentStreams() != ConnectionSettings.UNLIMITED_STREAMS) {
            s.add(Frames.SETTING_MAX_CONCURRENT_STREAMS);
            s.add((int) settings.maxConcurrentStreams());
        }
        s.add(Frames.SETTING_INITIAL_WINDOW_SIZE);
        s.add(settings.streamWindowBytes());
        s.add(Frames.SETTING_MAX_HEADER_LIST_SIZE);
        s.add(settings.maxHeaderListBytes());
        return Frames.settings(s.stream().mapToInt(Integer::intValue).toArray());
    }

    // ---- the reader

    /**
     * Takes the next bytes from the client; any split will do.
     *
     * @return false when the connection has ended and further bytes are ignored. The last frames,
     *     such as GOAWAY, may not have been written yet: {@link #disconnected} drops them, so keep
     *     reading until the sink is closed, which happens within 5 s
     */
    public boolean receive(byte[] bytes, int offset, int length) {
        if (phase == Phase.CLOSED) {
            return false;
        }
        lastReadNanos = server.ticker().nanoTime();
        server.traffic().received(length);
        try {
            frames.receive(bytes, offset, length);
        } catch (ConnectionException e) {
            fail(e);
        }
        return phase != Phase.CLOSED;
    }

    /** The reader is about to wait: what its frames made us say is sent, by another thread. */
    public void readPaused() {
        outbound.flushLater();
    }

    /** The client has gone: every call is cancelled. */
    public void disconnected() {
        abandon();
    }

    /** Whether any request has come. */
    public boolean isUsed() {
        return lastStream > 0;
    }

    private boolean frame(int type, int flags, int stream, byte[] p, int offset, int length)
            throws ConnectionException {
        if (assembly.open() && (type != Frames.CONTINUATION || stream != assembly.stream())) {
            throw protocolError("header block interrupted by another frame");
        }
        if (!settingsSeen && type != Frames.SETTINGS) {
            throw protocolError("the first frame is not SETTINGS");
        }
        switch (type) {
            case Frames.DATA -> data(flags, stream, p, offset, length);
            case Frames.HEADERS -> headers(flags, stream, p, offset, length);
            case Frames.CONTINUATION -> continuation(flags, p, offset, length);
            case Frames.PRIORITY -> priority(stream, p, offset, length);
            case Frames.RST_STREAM -> resetStream(stream, length);
            case Frames.SETTINGS -> settings(flags, stream, p, offset, length);
            case Frames.PUSH_PROMISE -> throw protocolError("PUSH_PROMISE from a client");
            case Frames.PING -> ping(flags, stream, p, offset, length);
            case Frames.GOAWAY -> goAway(stream, length);
            case Frames.WINDOW_UPDATE -> windowUpdate(stream, p, offset, length);
            default -> controls.event(); // RFC 9113 §5.5: unknown types are ignored
        }
        return phase != Phase.CLOSED;
    }

    private void data(int flags, int stream, byte[] p, int offset, int length)
            throws ConnectionException {
        seenBefore(stream, "DATA");
        creditConnection(length);
        int from = offset;
        int end = offset + length;
        if ((flags & Frames.FLAG_PADDED) != 0) {
            from++;
            end -= length == 0 ? 1 : p[offset] & 255;
            if (from > end) {
                throw protocolError("padding longer than the frame");
            }
        }
        boolean last = (flags & Frames.FLAG_END_STREAM) != 0;
        boolean maySend = recent.state(stream) == RecentStreams.State.MAY_SEND;
        if (last) recent.ended(stream);
        ServerStream call = calls.get(stream);
        if (call == null) {
            // The call was answered or reset already; the client may not know yet.
            if (length == 0 || !maySend) controls.event();
            if (!maySend) outbound.control(Frames.resetStream(stream, ErrorCode.STREAM_CLOSED));
            return;
        }
        if (call.out().remoteClosed) {
            streamError(call, ErrorCode.STREAM_CLOSED);
            return;
        }
        if (!call.requestHeaders().acceptContent(end - from, last)) {
            streamError(call, ErrorCode.PROTOCOL_ERROR);
            return;
        }
        if (from == end && !last) {
            controls.event();
        }
        call.data(p, from, end - from, length, last);
        if (held.get() > settings.inboundBufferBytes()) {
            call.fail(
                    Status.RESOURCE_EXHAUSTED.withDescription(
                            "grpc: connection holds more than "
                                    + settings.inboundBufferBytes()
                                    + " bytes of unread requests"));
        }
    }

    /** The window of the connection only bounds what is on the wire; see ConnectionSettings. */
    private void creditConnection(int length) throws ConnectionException {
        windowLeft -= length;
        if (windowLeft < 0) {
            throw new ConnectionException(
                    ErrorCode.FLOW_CONTROL_ERROR, "DATA over the connection's window");
        }
        credit += length;
        if (credit >= settings.connectionWindowBytes() / CREDIT_PART) {
            outbound.control(Frames.windowUpdate(0, credit));
            windowLeft += credit;
            credit = 0;
        }
    }

    private void headers(int flags, int stream, byte[] p, int offset, int length)
            throws ConnectionException {
        if (stream == 0 || stream % 2 == 0) {
            throw protocolError("HEADERS on stream " + stream);
        }
        int from = offset;
        int end = offset + length;
        if ((flags & Frames.FLAG_PADDED) != 0) {
            end -= length == 0 ? 1 : p[from] & 255;
            from++;
        }
        boolean prioritized = (flags & Frames.FLAG_PRIORITY) != 0;
        if (prioritized) {
            from += PRIORITY_BYTES;
        }
        if (from > end) {
            throw protocolError("padding longer than the frame");
        }
        if (prioritized) checkDependency(stream, p, from - PRIORITY_BYTES);
        boolean last = (flags & Frames.FLAG_END_STREAM) != 0;
        if ((flags & Frames.FLAG_END_HEADERS) != 0) {
            block(stream, last, p, from, end - from);
        } else {
            assembly.begin(stream, last, p, from, end - from);
        }
    }

    private void continuation(int flags, byte[] p, int offset, int length)
            throws ConnectionException {
        if (!assembly.open()) {
            throw protocolError("CONTINUATION without HEADERS");
        }
        assembly.add(p, offset, length);
        if ((flags & Frames.FLAG_END_HEADERS) != 0) {
            int stream = assembly.stream();
            boolean last = assembly.endStream();
            byte[] whole = assembly.block();
            int n = assembly.length();
            assembly.done();
            block(stream, last, whole, 0, n);
        }
    }

    /** A whole header block: a request, or the trailers of one. */
    private void block(int stream, boolean last, byte[] p, int offset, int length)
            throws ConnectionException {
        ReceivedHeaders headers = hpack.decode(p, offset, length);
        if (stream <= lastStream) {
            trailers(stream, last, headers);
            return;
        }
        if (phase == Phase.CLOSING || phase == Phase.CLOSED) {
            // After the GOAWAY that named the last stream; the client knows to go elsewhere.
            return;
        }
        lastStream = stream;
        recent.opened(stream);
        if (last) recent.ended(stream);
        request(stream, last, headers);
    }

    private void trailers(int stream, boolean last, ReceivedHeaders trailers)
            throws ConnectionException {
        RecentStreams.State state = recent.state(stream);
        if (last) recent.ended(stream);
        ServerStream call = calls.get(stream);
        if (call == null) {
            switch (state) {
                case MAY_SEND -> controls.event();
                case SKIPPED -> throw protocolError("stream " + stream + " after " + lastStream);
                case ENDED ->
                        throw new ConnectionException(
                                ErrorCode.STREAM_CLOSED, "HEADERS on closed stream " + stream);
            }
        } else if (call.out().remoteClosed) {
            streamError(call, ErrorCode.STREAM_CLOSED);
        } else if (!last
                || trailers.malformedTrailers()
                || !call.requestHeaders().acceptContent(0, true)) {
            streamError(call, ErrorCode.PROTOCOL_ERROR);
        } else {
            call.endOfRequest();
        }
    }

    private void request(int stream, boolean last, ReceivedHeaders headers)
            throws ConnectionException {
        if (headers.tooLarge()) {
            answer(
                    stream,
                    last,
                    CallHeaders.httpError(
                            431,
                            Status.INTERNAL.withDescription(
                                    "header list larger than "
                                            + settings.maxHeaderListBytes()
                                            + " bytes")));
        } else if (headers.malformed() || !headers.acceptContent(0, last)) {
            resets.event();
            outbound.control(Frames.resetStream(stream, ErrorCode.PROTOCOL_ERROR));
        } else if (!headers.grpcContentType()) {
            plain(stream, last, headers);
        } else if (!headers.method().equals("POST")) {
            answer(
                    stream,
                    last,
                    CallHeaders.httpError(
                            405,
                            Status.INTERNAL.withDescription(
                                    "invalid gRPC request method \""
                                            + shortened(headers.method())
                                            + '"')));
        } else {
            call(stream, last, headers);
        }
    }

    /** A request that is not gRPC. */
    private void plain(int stream, boolean last, ReceivedHeaders headers)
            throws ConnectionException {
        HttpRequest request = headers.request(attributes);
        if (!http.serves(request)) {
            answer(
                    stream,
                    last,
                    CallHeaders.httpError(
                            415,
                            Status.INTERNAL.withDescription(
                                    "invalid gRPC request content-type \""
                                            + shortened(headers.first("content-type"))
                                            + '"')));
            return;
        }
        if (isFull(headers)) {
            refuse(stream);
            return;
        }
        plainSeen = true;
        HttpStream call = new HttpStream(this, stream, headers, request);
        register(call);
        call.open(http);
        if (last) {
            call.endOfRequest();
        }
    }

    /** Whether the client has as many calls here as it may have, or has sent too much for them. */
    private boolean isFull(ReceivedHeaders headers) {
        return calls.size() >= settings.maxConcurrentStreams()
                || held.get() + streamCosts.get() + cost(headers) > settings.inboundBufferBytes();
    }

    /** Uses the decoded size: a few bytes of HPACK can expand to a list of the maximum size. */
    private static int cost(ReceivedHeaders headers) {
        return Math.max(STREAM_COST, headers.listBytes());
    }

    private void register(ServerStream call) {
        streamCosts.addAndGet(cost(call.requestHeaders()));
        calls.put(call.out().id, call);
    }

    /** Returns the stream, or null if it was not open. */
    private ServerStream unregister(int stream) {
        ServerStream call = calls.remove(stream);
        if (call != null) streamCosts.addAndGet(-cost(call.requestHeaders()));
        return call;
    }

    private void refuse(int stream) throws ConnectionException {
        resets.event();
        outbound.control(Frames.resetStream(stream, ErrorCode.REFUSED_STREAM));
    }

    private void call(int stream, boolean last, ReceivedHeaders headers)
            throws ConnectionException {
        if (isFull(headers)) {
            refuse(stream);
            return;
        }
        Optional<ServerMethodDefinition<?, ?>> method = server.methods().find(headers.path());
        if (method.isEmpty()) {
            answer(
                    stream,
                    last,
                    CallHeaders.trailers(
                            server.methods().unknown(shortened(headers.path())),
                            new Metadata(),
                            false));
            return;
        }
        OptionalLong timeout;
        try {
            timeout = CallHeaders.timeoutNanos(headers.first("grpc-timeout"));
        } catch (IllegalArgumentException e) {
            answer(
                    stream,
                    last,
                    CallHeaders.httpError(400, Status.INTERNAL.withDescription(e.getMessage())));
            return;
        }
        open(stream, last, method.get(), headers, timeout);
    }

    private <Q, S> void open(
            int stream,
            boolean last,
            ServerMethodDefinition<Q, S> method,
            ReceivedHeaders headers,
            OptionalLong timeout) {
        Context.CancellableContext context =
                timeout.isEmpty()
                        ? Context.ROOT.withCancellation()
                        : Context.ROOT.withDeadline(
                                Deadline.after(
                                        timeout.getAsLong(), TimeUnit.NANOSECONDS, server.ticker()),
                                server.timer());
        GrpcServerCall<Q, S> call = new GrpcServerCall<>(this, stream, method, headers, context);
        register(call);
        if (timeout.isPresent()) {
            context.addListener(
                    c -> {
                        if (c.cancellationCause() instanceof TimeoutException) {
                            call.deadlineExceeded();
                        }
                    },
                    server.executor());
        }
        if (last) {
            call.endOfRequest();
        } else {
            call.opened();
        }
    }

    /**
     * Answers a request that no handler will see. It goes out as a control frame: a client that
     * asks for thousands of these and reads none is a flood.
     */
    private void answer(int stream, boolean last, byte[] fields) throws ConnectionException {
        byte[] block = outbound.withTableSizeUpdate(fields);
        byte[] frame = new byte[Frames.HEADER_BYTES + block.length];
        int flags = Frames.FLAG_END_HEADERS | Frames.FLAG_END_STREAM;
        Frames.putHeader(frame, 0, block.length, Frames.HEADERS, flags, stream);
        System.arraycopy(block, 0, frame, Frames.HEADER_BYTES, block.length);
        outbound.control(frame);
        if (!last) {
            outbound.control(Frames.resetStream(stream, ErrorCode.NO_ERROR));
        }
    }

    private void priority(int stream, byte[] p, int offset, int length) throws ConnectionException {
        controls.event();
        if (stream == 0) throw protocolError("PRIORITY on stream 0");
        if (length != PRIORITY_BYTES) {
            throw new ConnectionException(ErrorCode.FRAME_SIZE_ERROR, "malformed PRIORITY");
        }
        checkDependency(stream, p, offset);
    }

    /** Priorities are ignored, but a stream must not depend on itself (RFC 7540 §5.3.1). */
    private static void checkDependency(int stream, byte[] p, int offset)
            throws ConnectionException {
        if ((Frames.getInt(p, offset) & 0x7fffffff) == stream) {
            throw protocolError("stream " + stream + " depends on itself");
        }
    }

    private void resetStream(int stream, int length) throws ConnectionException {
        if (length != 4) {
            throw new ConnectionException(ErrorCode.FRAME_SIZE_ERROR, "malformed RST_STREAM");
        }
        seenBefore(stream, "RST_STREAM");
        recent.ended(stream);
        ServerStream call = unregister(stream);
        if (call == null) {
            controls.event();
            return;
        }
        // A watch that is cancelled after its events is no attack; a call that was never answered
        // and is dropped at once, thousands of times, is (CVE-2023-44487).
        if (!outbound.answered(call.out())) {
            resets.event();
        }
        call.cancel();
        closeIfDone();
    }

    private void settings(int flags, int stream, byte[] p, int offset, int length)
            throws ConnectionException {
        boolean ack = (flags & Frames.FLAG_ACK) != 0;
        if (stream != 0) {
            throw protocolError("SETTINGS on a stream");
        }
        if (length % 6 != 0 || ack && length != 0) {
            throw new ConnectionException(ErrorCode.FRAME_SIZE_ERROR, "malformed SETTINGS");
        }
        controls.event();
        if (!settingsSeen && ack) {
            throw protocolError("the first frame is not SETTINGS");
        }
        settingsSeen = true;
        if (ack) {
            return;
        }
        outbound.applySettings(p, offset, length, this::setting);
    }

    private void setting(int id, int value) throws ConnectionException {
        switch (id) {
            case Frames.SETTING_INITIAL_WINDOW_SIZE -> {
                if (value < 0) {
                    throw new ConnectionException(
                            ErrorCode.FLOW_CONTROL_ERROR, "initial window over 2^31-1");
                }
                controls.events(1 + calls.size() / STREAMS_PER_CONTROL_FRAME);
                outbound.initialWindow(value, this::streams);
            }
            case Frames.SETTING_MAX_FRAME_SIZE -> {
                if (value < Frames.DEFAULT_MAX_FRAME || value > 0xff_ffff) {
                    throw protocolError("SETTINGS_MAX_FRAME_SIZE " + value);
                }
                outbound.maxFrame(value);
            }
            case Frames.SETTING_ENABLE_PUSH -> {
                if (value != 0 && value != 1) {
                    throw protocolError("SETTINGS_ENABLE_PUSH " + value);
                }
            }
            case Frames.SETTING_HEADER_TABLE_SIZE -> outbound.headerTableSize(value);
            default -> {
                // Not for a server, or unknown.
            }
        }
    }

    private List<OutboundStream> streams() {
        List<OutboundStream> open = new ArrayList<>(calls.size());
        calls.values().forEach(call -> open.add(call.out()));
        return open;
    }

    private void ping(int flags, int stream, byte[] p, int offset, int length)
            throws ConnectionException {
        if (stream != 0) throw protocolError("PING on a stream");
        if (length != 8) {
            throw new ConnectionException(ErrorCode.FRAME_SIZE_ERROR, "malformed PING");
        }
        long payload =
                (long) Frames.getInt(p, offset) << 32 | Frames.getInt(p, offset + 4) & 0xffff_ffffL;
        controls.event();
        if ((flags & Frames.FLAG_ACK) != 0) {
            if (payload == DRAIN_PING) {
                server.executor().execute(this::drained);
            }
            return;
        }
        if (!plainSeen) {
            if (outbound.takeStreamFramesSent()) {
                pings.streamFramesSent();
            }
            pings.ping(!calls.isEmpty());
        }
        outbound.control(Frames.ping(true, payload));
    }

    /** The client goes away; the calls it still waits for are finished. */
    private void goAway(int stream, int length) throws ConnectionException {
        if (stream != 0) throw protocolError("GOAWAY on a stream");
        if (length < 8) {
            throw new ConnectionException(ErrorCode.FRAME_SIZE_ERROR, "malformed GOAWAY");
        }
        controls.event();
    }

    private void windowUpdate(int stream, byte[] p, int offset, int length)
            throws ConnectionException {
        if (length != 4) {
            throw new ConnectionException(ErrorCode.FRAME_SIZE_ERROR, "malformed WINDOW_UPDATE");
        }
        int increment = Frames.getInt(p, offset) & 0x7fffffff;
        if (stream == 0) {
            if (increment == 0) {
                throw protocolError("WINDOW_UPDATE of 0");
            }
            outbound.connectionWindowUpdate(increment);
            return;
        }
        seenBefore(stream, "WINDOW_UPDATE");
        ServerStream call = calls.get(stream);
        if (call == null) {
            return;
        }
        if (increment == 0) {
            streamError(call, ErrorCode.PROTOCOL_ERROR);
        } else if (!outbound.streamWindowUpdate(call.out(), increment)) {
            streamError(call, ErrorCode.FLOW_CONTROL_ERROR);
        }
    }

    private void seenBefore(int stream, String frame) throws ConnectionException {
        if (stream == 0 || stream % 2 == 0 || stream > lastStream && phase != Phase.CLOSING) {
            throw protocolError(frame + " on idle stream " + stream);
        }
    }

    /** We reset the stream through the client's fault; made often, that is an attack too. */
    private void streamError(ServerStream call, ErrorCode code) throws ConnectionException {
        resets.event();
        unregister(call.out().id);
        if (!outbound.abort(call.out(), code)) {
            // The response ended concurrently.
            outbound.control(Frames.resetStream(call.out().id, code));
        }
        call.cancel();
        closeIfDone();
    }

    /** For texts that go back: a client must not be able to make an answer outgrow a frame. */
    private static String shortened(String text) {
        return text.length() <= 256 ? text : text.substring(0, 256) + "...";
    }

    private static ConnectionException protocolError(String message) {
        return new ConnectionException(ErrorCode.PROTOCOL_ERROR, message);
    }

    // ---- what calls need

    GrpcServer server() {
        return server;
    }

    ConnectionSettings settings() {
        return settings;
    }

    Outbound outbound() {
        return outbound;
    }

    Attributes attributes() {
        return attributes;
    }

    InboundMessages inbound(int stream, int requested) {
        return new InboundMessages(
                settings.streamWindowBytes(),
                settings.maxMessageBytes(),
                requested,
                held,
                budget,
                increment -> {
                    // Any thread may free credit, and the client may send nothing until it arrives.
                    outbound.urgent(Frames.windowUpdate(stream, increment));
                    outbound.flushLater();
                });
    }

    /** Counts request bytes that a call keeps, or lets go. */
    void hold(int bytes) {
        held.addAndGet(bytes);
    }

    /**
     * Runs a call's turn.
     *
     * @param mayWait whether it has not begun: then it waits while too many answers wait for the
     *     client
     */
    void start(Runnable turn, boolean mayWait) {
        if (mayWait && outbound.overloaded()) {
            deferred.add(turn);
            if (outbound.overloaded() || !deferred.remove(turn)) {
                return;
            }
        }
        begin(turn);
    }

    private void startDeferred() {
        for (var turn = deferred.poll(); turn != null; turn = deferred.poll()) {
            begin(turn);
        }
    }

    private void begin(Runnable turn) {
        outbound.turnBegins();
        server.executor().execute(turn);
    }

    /** The stream has ended. Called with the lock of the outbound held. */
    void closed(int stream) {
        unregister(stream);
        if (phase == Phase.CLOSING && calls.isEmpty()) {
            server.executor().execute(this::closeIfDone);
        }
    }

    // ---- the end

    /** The peer broke the protocol, or we must not go on with it. */
    private void fail(ConnectionException e) {
        end(e.code, e.getMessage());
    }

    /** A last GOAWAY, then the connection is closed; all calls are cancelled. */
    void end(ErrorCode code, String debug) {
        synchronized (this) {
            if (phase == Phase.CLOSED) {
                return;
            }
            phase = Phase.CLOSED;
        }
        cancelCalls();
        outbound.urgent(Frames.goAway(lastStream, code, debug));
        outbound.closeWhenDrained();
        closeSinkLater();
        keepAlive.stop();
        server.closed(this);
    }

    /** Ends at once and silently: the socket is gone. Harmless when repeated. */
    public void abandon() {
        synchronized (this) {
            phase = Phase.CLOSED;
        }
        outbound.shutDown(List.of());
        cancelCalls();
        keepAlive.stop();
        closeSink();
        server.closed(this);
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

    private void closeSinkLater() {
        server.later(this::closeSink, CLOSE_NANOS);
    }

    private void closeSink() {
        if (sinkClosed.compareAndSet(false, true)) {
            sink.close();
        }
    }

    /**
     * Begins a graceful stop: the client is told to open no more calls here, those it has opened go
     * on. The connection closes when the last of them has ended; one without any closes at once.
     *
     * <p>In two steps (RFC 9113 §6.8): a GOAWAY that names no stream yet and a PING; when that is
     * answered, or after 5 s, every request sent before has come in and the final GOAWAY names the
     * last.
     */
    public void stop() {
        if (!isUsed()) {
            end(ErrorCode.NO_ERROR, "stopping");
            return;
        }
        synchronized (this) {
            if (phase != Phase.SERVING) {
                return;
            }
            phase = Phase.DRAINING;
        }
        outbound.urgent(Frames.goAway(Frames.MAX_STREAM_ID, ErrorCode.NO_ERROR, "stopping"));
        outbound.urgent(Frames.ping(false, DRAIN_PING));
        outbound.flushLater();
        server.later(this::drained, CLOSE_NANOS);
    }

    private void drained() {
        synchronized (this) {
            if (phase != Phase.DRAINING) {
                return;
            }
            phase = Phase.CLOSING;
        }
        outbound.urgent(Frames.goAway(lastStream, ErrorCode.NO_ERROR, "stopping"));
        outbound.flushLater();
        closeIfDone();
    }

    private void closeIfDone() {
        synchronized (this) {
            if (phase != Phase.CLOSING || !calls.isEmpty()) {
                return;
            }
            phase = Phase.CLOSED;
        }
        outbound.closeWhenDrained();
        closeSinkLater();
        keepAlive.stop();
        server.closed(this);
    }

    /** Calls open now. */
    public int openCalls() {
        return calls.size();
    }

    /** Request bytes held now for all calls. */
    long heldBytes() {
        return held.get();
    }
}
