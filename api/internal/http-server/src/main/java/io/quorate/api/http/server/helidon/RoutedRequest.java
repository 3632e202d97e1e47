package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.context.Context;
import io.helidon.common.socket.PeerInfo;
import io.helidon.common.uri.UriInfo;
import io.helidon.common.uri.UriQuery;
import io.helidon.common.uri.UriValidator;
import io.helidon.http.BadRequestException;
import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.HttpPrologue;
import io.helidon.http.Method;
import io.helidon.http.RoutedPath;
import io.helidon.http.ServerRequestHeaders;
import io.helidon.http.WritableHeaders;
import io.helidon.http.encoding.ContentDecoder;
import io.helidon.http.media.ReadableEntity;
import io.helidon.http.media.ReadableEntityBase;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.ListenerContext;
import io.helidon.webserver.ProxyProtocolData;
import io.helidon.webserver.http.HttpSecurity;
import io.helidon.webserver.http.RoutingRequest;
import io.helidon.webserver.http.ServerRequestEntity;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.memory.ServerMemory;

import org.jspecify.annotations.Nullable;

import java.io.InputStream;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** An {@link HttpRequest} as Helidon's routes see it. Confined to the routing thread. */
final class RoutedRequest implements RoutingRequest {
    /** The routes read at most this much of a body into memory. */
    private static final int MAX_BUFFERED_BODY_BYTES = 1 << 20;

    private static final Pattern PORT = Pattern.compile(":\\d{1,9}$");

    private final ConnectionContext connection;
    private final HttpSecurity security;
    private final ServerRequestHeaders headers;
    private final ReadableEntity content;
    private HttpPrologue prologue;
    private @Nullable RoutedPath path;
    private long bodyBytesRead;

    /**
     * Creates the request.
     *
     * @param writer reserves the memory for the part of the body that a route reads
     * @throws BadRequestException if the target or the host is malformed
     */
    RoutedRequest(
            ConnectionContext connection,
            HttpRequest request,
            HelidonRouter.@Nullable Body body,
            HttpResponseWriter writer,
            HttpSecurity security) {
        this.connection = connection;
        this.security = security;
        this.prologue = validatedPrologue(request);
        WritableHeaders<?> fields = WritableHeaders.create();
        request.forEachHeader((name, value) -> fields.add(HeaderNames.create(name), value));
        this.headers = ServerRequestHeaders.create(fields);
        this.content =
                body == null
                        ? ReadableEntityBase.empty()
                        : ServerRequestEntity.create(
                                _ -> {},
                                UnaryOperator.identity(),
                                ContentDecoder.NO_OP,
                                _ -> read(body, writer),
                                () -> {},
                                headers,
                                connection.listenerContext().mediaContext(),
                                Long.MAX_VALUE,
                                Long.MAX_VALUE);
    }

    private static HttpPrologue validatedPrologue(HttpRequest request) {
        String target = request.path() + (request.query().isEmpty() ? "" : "?" + request.query());
        try {
            if (request.hasHeader("host")) {
                UriValidator.validateHost(PORT.matcher(request.header("host")).replaceFirst(""));
            }
            UriValidator.validateQuery(request.query());
            // No route depends on the version.
            return HttpPrologue.create(
                    "HTTP/1.1", "HTTP", "1.1", Method.create(request.method()), target, true);
        } catch (IllegalArgumentException e) {
            throw new BadRequestException("malformed target or host", e);
        }
    }

    /** Helidon takes an empty buffer for the end of the body. */
    private BufferData read(HelidonRouter.Body body, HttpResponseWriter writer) {
        byte[] chunk = body.nextChunk();
        if (chunk == null) return BufferData.empty();
        bodyBytesRead += chunk.length;
        // Covers the parsed form too. Grows geometrically, because each growth may have to wait.
        long reservation = 4 * Long.highestOneBit(Math.min(bodyBytesRead, MAX_BUFFERED_BODY_BYTES));
        if (!writer.reserveRequestBytes(reservation)) {
            throw new CloseConnectionException(ServerMemory.OVERLOAD_MESSAGE);
        }
        return BufferData.create(chunk);
    }

    @Override
    public RoutingRequest path(RoutedPath routedPath) {
        path = routedPath;
        return this;
    }

    @Override
    public RoutedPath path() {
        return Objects.requireNonNull(path, "no route has matched yet");
    }

    @Override
    public RoutingRequest prologue(HttpPrologue newPrologue) {
        prologue = newPrologue;
        return this;
    }

    @Override
    public HttpPrologue prologue() {
        return prologue;
    }

    @Override
    public UriQuery query() {
        return prologue.query();
    }

    @Override
    public ServerRequestHeaders headers() {
        return headers;
    }

    @Override
    public String authority() {
        return headers.first(HeaderNames.HOST).orElse("");
    }

    @Override
    public ReadableEntity content() {
        return content;
    }

    @Override
    public boolean isSecure() {
        return connection.isSecure();
    }

    @Override
    public PeerInfo remotePeer() {
        return connection.remotePeer();
    }

    @Override
    public PeerInfo localPeer() {
        return connection.localPeer();
    }

    @Override
    public String socketId() {
        return connection.childSocketId();
    }

    @Override
    public String serverSocketId() {
        return connection.socketId();
    }

    @Override
    public ListenerContext listenerContext() {
        return connection.listenerContext();
    }

    @Override
    public Optional<ProxyProtocolData> proxyProtocolData() {
        return Optional.empty();
    }

    @Override
    public HttpSecurity security() {
        return security;
    }

    /** Returns true, because the connection answers {@code Expect} before the routes run. */
    @Override
    public boolean continueSent() {
        return true;
    }

    // ---- Neither Helidon's router nor a route uses the following methods.

    @Override
    public int id() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Context context() {
        throw new UnsupportedOperationException();
    }

    @Override
    public UriInfo requestedUri() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void header(Header header) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void reset() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void streamFilter(UnaryOperator<InputStream> filter) {
        throw new UnsupportedOperationException();
    }
}
