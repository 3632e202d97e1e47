package io.quorate.engine.service.console;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.BufferedBody;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.JsonEncoder;
import io.quorate.engine.service.console.query.QueryArguments;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.model.EtcdError;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The HTTP exchange of one query. The query runs on its own thread, so that the connection keeps
 * reading and detects cancellation.
 */
final class QueryCall implements HttpRequestListener {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.service.console");

    /** A body of many small objects grows most when it is parsed. */
    private static final BufferedBody.Limit BODY_LIMIT = new BufferedBody.Limit(256 << 10, 24);

    /** The memory that a query may use without a reservation, and the size of a response chunk. */
    private static final int SMALL_BYTES = 32 << 10;

    private static final ResponseHead OK = new ResponseHead(200, JsonEncoder.CONTENT_TYPE);

    private final QueryDispatcher dispatcher;
    private final QueryHandler handler;
    private final HttpRequest request;
    private final HttpResponseWriter responseWriter;
    private final BufferedBody body;

    // Confined to the query thread.
    private long usedBytes;
    private long reservedBytes;

    /**
     * Cancellation sets this flag instead of interrupting the query thread, because an interrupt
     * would close the store's file channels.
     */
    private volatile boolean cancelled;

    QueryCall(
            QueryDispatcher dispatcher,
            QueryHandler handler,
            HttpRequest request,
            HttpResponseWriter responseWriter) {
        this.dispatcher = dispatcher;
        this.handler = handler;
        this.request = request;
        this.responseWriter = responseWriter;
        this.body = new BufferedBody(request, responseWriter, BODY_LIMIT);
    }

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        body.add(bytes, offset, length);
    }

    @Override
    public void onRequestEnd() {
        MemberScope.virtualThread()
                .name("console")
                .start(responseWriter.keepRequestMemory(this::respond));
    }

    private void respond() {
        try {
            if (body.isTooLarge()) {
                throw new ConsoleException(
                        400, "request is too large; use etcdctl for keys of this size");
            }
            if (body.isOverloaded()) throw ConsoleException.of(EtcdError.OVERLOADED);
            QueryArguments arguments =
                    QueryArguments.parse(new String(body.take(), StandardCharsets.UTF_8));
            byte[] json =
                    dispatcher.dispatch(
                            handler, request, arguments, () -> cancelled, this::reserve);
            // A slow client keeps the response in memory, whether or not the query charged it.
            if (json.length > usedBytes) reserve(json.length - usedBytes);
            send(json);
        } catch (ConsoleException consoleError) {
            consoleError.sendTo(responseWriter);
        } catch (RuntimeException | Error e) {
            LOG.log(System.Logger.Level.WARNING, "console query failed", e);
            new ConsoleException(500, "internal error; see the server log").sendTo(responseWriter);
        } finally {
            dispatcher.responsesPool().release(reservedBytes);
        }
    }

    /** Does not wait, because the query holds the time slice of all queries. */
    private void reserve(long bytes) {
        usedBytes += bytes;
        if (usedBytes <= SMALL_BYTES) return;
        MemoryPool pool = dispatcher.responsesPool();
        if (pool.usedBytes() - reservedBytes > pool.capacityBytes() / 2) {
            pool.recordRejection();
            throw ConsoleException.of(EtcdError.OVERLOADED);
        }
        pool.forceAcquire(usedBytes - reservedBytes);
        reservedBytes = usedBytes;
    }

    private void send(byte[] json) {
        if (json.length <= SMALL_BYTES) {
            responseWriter.send(OK, json);
            return;
        }
        responseWriter.begin(OK);
        for (int from = 0; from < json.length; from += SMALL_BYTES) {
            responseWriter.write(
                    Arrays.copyOfRange(json, from, Math.min(json.length, from + SMALL_BYTES)));
        }
        responseWriter.end();
    }

    @Override
    public void onWritable() {
        // A slow client blocks the query thread instead.
    }

    @Override
    public void onCancel() {
        cancelled = true;
    }
}
