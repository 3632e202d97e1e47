package io.quorate.engine.service.console;

import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.JsonEncoder;
import io.quorate.engine.service.console.query.QueryArguments;
import io.quorate.engine.service.console.query.QueryHandler;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * The HTTP exchange of one query. The query runs on its own thread, so that the connection keeps
 * reading and detects cancellation.
 */
final class QueryCall implements HttpRequestListener {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.service.console");
    private static final int MAX_BODY_BYTES = 256 << 10;
    private static final ResponseHead OK = new ResponseHead(200, JsonEncoder.CONTENT_TYPE);

    private final QueryDispatcher dispatcher;
    private final QueryHandler handler;
    private final HttpRequest request;
    private final HttpResponseWriter responseWriter;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();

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
    }

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        body.write(bytes, offset, Math.min(length, MAX_BODY_BYTES + 1 - body.size()));
    }

    @Override
    public void onRequestEnd() {
        Thread.ofVirtual().name("console").start(this::respond);
    }

    private void respond() {
        try {
            if (body.size() > MAX_BODY_BYTES) {
                throw new ConsoleException(
                        400, "request is too large; use etcdctl for keys of this size");
            }
            QueryArguments arguments = QueryArguments.parse(body.toString(StandardCharsets.UTF_8));
            responseWriter.send(
                    OK, dispatcher.dispatch(handler, request, arguments, () -> cancelled));
        } catch (ConsoleException consoleError) {
            consoleError.sendTo(responseWriter);
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.WARNING, "console query failed", e);
            new ConsoleException(500, "internal error; see the server log").sendTo(responseWriter);
        }
    }

    @Override
    public void onWritable() {
        // The response is sent in a single write.
    }

    @Override
    public void onCancel() {
        cancelled = true;
    }
}
