package io.quorate.api.http.server.helidon;

import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.Method;
import io.helidon.http.ServerResponseHeaders;
import io.helidon.http.ServerResponseTrailers;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.http.ServerResponseBase;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/** An {@link HttpResponseWriter} as Helidon's routes see it. Confined to the routing thread. */
final class RoutedResponse extends ServerResponseBase<RoutedResponse> {
    private final HttpResponseWriter writer;
    private final boolean headOnly;
    private final ServerResponseHeaders headers = ServerResponseHeaders.create();
    private long bytesWritten;
    private boolean started;
    private boolean complete;

    RoutedResponse(ConnectionContext connection, RoutedRequest request, HttpResponseWriter writer) {
        super(connection, request);
        this.writer = writer;
        this.headOnly = request.prologue().method().equals(Method.HEAD);
    }

    boolean isComplete() {
        return complete;
    }

    @Override
    public RoutedResponse header(Header header) {
        headers.set(header);
        return this;
    }

    @Override
    public ServerResponseHeaders headers() {
        return headers;
    }

    @Override
    public void send(byte[] body) {
        // The response to HEAD may state the length of a body that the route does not pass.
        if (!headOnly || !headers.contains(HeaderNames.CONTENT_LENGTH)) contentLength(body.length);
        begin();
        write(body);
        commit();
    }

    @Override
    public OutputStream outputStream() {
        begin();
        return new OutputStream() {
            @Override
            public void write(int b) {
                RoutedResponse.this.write(new byte[] {(byte) b});
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                RoutedResponse.this.write(Arrays.copyOfRange(bytes, offset, offset + length));
            }
        };
    }

    private void begin() {
        if (started) throw new IllegalStateException("the response has already started");
        beforeSend();
        started = true;
        // Helidon's error handlers set it, but only the connection knows whether it stays open.
        headers.remove(HeaderNames.CONNECTION);
        List<String> fields = new ArrayList<>();
        for (Header header : headers) {
            header.allValues().forEach(value -> fields.addAll(List.of(header.name(), value)));
        }
        writer.begin(
                new ResponseHead(status().code(), HeaderFields.of(fields.toArray(String[]::new))));
    }

    private void write(byte[] bytes) {
        if (writer.isEnded()) throw new CloseConnectionException("the client has disconnected");
        if (headOnly || bytes.length == 0) return;
        bytesWritten += bytes.length;
        writer.write(bytes);
    }

    /** Ends the response. The router calls this after a route has returned. */
    @Override
    public void commit() {
        if (!started || complete) return;
        complete = true;
        writer.end();
        afterSend();
    }

    @Override
    public boolean isSent() {
        return started;
    }

    @Override
    public boolean hasEntity() {
        return started;
    }

    @Override
    public long bytesWritten() {
        return bytesWritten;
    }

    @Override
    public boolean reset() {
        if (!started) headers.clear();
        return !started;
    }

    @Override
    public boolean resetStream() {
        return !started;
    }

    @Override
    public void streamResult(String result) {
        // Helidon would send the result in a trailer. An incomplete response is reset instead.
    }

    @Override
    public ServerResponseTrailers trailers() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void streamFilter(UnaryOperator<OutputStream> filter) {
        throw new UnsupportedOperationException();
    }
}
