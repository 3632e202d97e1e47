package io.quorate.api.http.client;

import io.quorate.api.common.HostLookup;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.ChannelSocket;
import io.quorate.api.tls.TlsProvider;

import org.jspecify.annotations.Nullable;

import quorate.shaded.org.apache.hc.core5.http.ClassicHttpRequest;
import quorate.shaded.org.apache.hc.core5.http.ClassicHttpResponse;
import quorate.shaded.org.apache.hc.core5.http.ConnectionClosedException;
import quorate.shaded.org.apache.hc.core5.http.Header;
import quorate.shaded.org.apache.hc.core5.http.HttpException;
import quorate.shaded.org.apache.hc.core5.http.HttpHeaders;
import quorate.shaded.org.apache.hc.core5.http.MalformedChunkCodingException;
import quorate.shaded.org.apache.hc.core5.http.MessageConstraintException;
import quorate.shaded.org.apache.hc.core5.http.NoHttpResponseException;
import quorate.shaded.org.apache.hc.core5.http.ParseException;
import quorate.shaded.org.apache.hc.core5.http.TruncatedChunkException;
import quorate.shaded.org.apache.hc.core5.http.config.Http1Config;
import quorate.shaded.org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import quorate.shaded.org.apache.hc.core5.http.impl.io.DefaultHttpResponseParserFactory;
import quorate.shaded.org.apache.hc.core5.http.impl.io.HttpRequestExecutor;
import quorate.shaded.org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import quorate.shaded.org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import quorate.shaded.org.apache.hc.core5.http.message.BasicLineParser;
import quorate.shaded.org.apache.hc.core5.http.message.StatusLine;
import quorate.shaded.org.apache.hc.core5.http.protocol.HttpCoreContext;
import quorate.shaded.org.apache.hc.core5.io.CloseMode;
import quorate.shaded.org.apache.hc.core5.io.Closer;
import quorate.shaded.org.apache.hc.core5.io.ModalCloseable;
import quorate.shaded.org.apache.hc.core5.util.CharArrayBuffer;

import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * One connection of an {@link HttpClient}, established by its first request. One thread at a time
 * sends requests; any thread may close it.
 *
 * <p>A timeout closes the socket from a timer, so it also covers handshakes, blocked writes and
 * responses that trickle in. The socket is backed by a channel, so an interrupt closes it too.
 */
final class ClientConnection implements ModalCloseable {
    private static final Http1Config HTTP1_CONFIG =
            Http1Config.custom().setMaxLineLength(16 << 10).setMaxHeaderCount(100).build();
    private static final HttpRequestExecutor EXECUTOR = new HttpRequestExecutor();

    private final MemberUrl origin;
    private final Optional<MemberUrl> proxy;
    private final TlsLayer tls;
    private final Duration connectTimeout;

    /**
     * The underlying socket, which unlike the TLS socket never blocks on close; null before the
     * first connection attempt.
     */
    private volatile @Nullable Socket socket;

    private volatile boolean closed;
    private volatile boolean timedOut;
    private @Nullable DefaultBHttpClientConnection httpConnection;

    ClientConnection(
            MemberUrl origin, Optional<MemberUrl> proxy, TlsLayer tls, Duration connectTimeout) {
        this.origin = origin;
        this.proxy = proxy;
        this.tls = tls;
        this.connectTimeout = connectTimeout;
    }

    /**
     * Sends a request and reads its response. Throws the same exceptions as {@link
     * HttpClient#send}.
     *
     * @param headerDeadline the deadline for the response headers, as a {@link System#nanoTime}
     *     value
     * @param deadline the deadline for the whole response
     */
    Response exchange(Request request, long headerDeadline, long deadline) throws IOException {
        boolean keepAlive = false;
        CompletableFuture<Void> timer = scheduleClose(headerDeadline);
        try {
            if (httpConnection == null) connect(headerDeadline);
            socket().setSoTimeout(
                            Math.clamp(request.readTimeout().toMillis(), 0, Integer.MAX_VALUE));
            if (httpConnection == null) {
                httpConnection = newHttpConnection(origin.isSecure() ? handshake() : socket());
            }
            HttpCoreContext context = HttpCoreContext.create();
            ClassicHttpRequest message = toHttpCoreRequest(request);
            ClassicHttpResponse head = EXECUTOR.execute(message, httpConnection, context);
            if (deadline != headerDeadline && timer.complete(null)) timer = scheduleClose(deadline);
            Response response = readResponse(head, request.maxResponseBytes());
            keepAlive = EXECUTOR.keepAlive(message, head, httpConnection, context);
            return response;
        } catch (IOException | HttpException e) {
            throw translateException(e);
        } finally {
            if (!timer.complete(null) || !keepAlive) close();
        }
    }

    boolean isReusable() {
        return !closed;
    }

    /** Starts a timer that closes the connection, unless the returned future is completed first. */
    private CompletableFuture<Void> scheduleClose(long deadline) {
        CompletableFuture<Void> timer = new CompletableFuture<>();
        timer.orTimeout(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)
                .exceptionally(expired -> {
                    timedOut = true;
                    close();
                    return null;
                });
        return timer;
    }

    private void connect(long deadline) throws IOException {
        MemberUrl server = proxy.orElse(origin);
        if (server.isUnixSocket()) {
            connectUnix(server, deadline);
        } else {
            connectTcp(server, deadline);
        }
    }

    private Socket handshake() throws IOException, HttpException {
        if (proxy.isPresent()) openTunnel();
        try {
            SSLSocket tlsSocket = tls.wrap(socket(), origin.serverName(), origin.port());
            SSLParameters parameters = tlsSocket.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            tlsSocket.setSSLParameters(parameters);
            TlsProvider.handshake(tlsSocket);
            return tlsSocket;
        } catch (GeneralSecurityException e) {
            throw new SSLException(e.getMessage(), e);
        }
    }

    private void connectUnix(MemberUrl server, long deadline) throws IOException {
        try {
            setSocketIfOpen(
                    ChannelSocket.connect(server.socketPath(), connectTimeoutMillis(deadline, 1)));
        } catch (SocketException e) {
            throw toConnectException(e);
        }
    }

    /** Tries all addresses of the host in turn, because a server may listen on only one of them. */
    private void connectTcp(MemberUrl server, long deadline) throws IOException {
        List<InetAddress> addresses = HostLookup.addresses(server.host());
        IOException firstFailure = null;
        for (int i = 0; i < addresses.size(); i++) {
            setSocketIfOpen(SocketChannel.open().socket());
            try {
                socket().setTcpNoDelay(true);
                socket().setKeepAlive(true);
                socket().connect(
                                new InetSocketAddress(addresses.get(i), server.port()),
                                connectTimeoutMillis(deadline, addresses.size() - i));
                return;
            } catch (SocketException | SocketTimeoutException e) {
                socket().close();
                if (firstFailure == null) {
                    firstFailure = e instanceof SocketException ? toConnectException(e) : e;
                }
            }
        }
        throw firstFailure;
    }

    /**
     * Returns the connect timeout for one address, dividing the remaining time among the addresses
     * not yet tried.
     */
    private int connectTimeoutMillis(long deadline, int remainingAddresses) {
        long shareMillis =
                Math.ceilDiv(deadline - System.nanoTime(), 1_000_000L * remainingAddresses);
        return Math.clamp(Math.min(shareMillis, connectTimeout.toMillis()), 1, Integer.MAX_VALUE);
    }

    private static IOException toConnectException(IOException cause) {
        IOException failure = new ConnectException(cause.getMessage());
        failure.initCause(cause);
        return failure;
    }

    private Socket socket() {
        return Objects.requireNonNull(socket);
    }

    private void setSocketIfOpen(Socket newSocket) throws IOException {
        socket = newSocket;
        // Checked after the assignment, so that either this thread or close() observes the other's
        // write.
        if (closed) throw new ClosedChannelException();
    }

    /** Opens a tunnel through the proxy (RFC 9110, section 9.3.6). */
    private void openTunnel() throws IOException, HttpException {
        var connectRequest = new BasicClassicHttpRequest("CONNECT", null, null, origin.authority());
        connectRequest.addHeader(HttpHeaders.HOST, origin.authority());
        int status =
                EXECUTOR.execute(
                                connectRequest,
                                newHttpConnection(socket()),
                                HttpCoreContext.create())
                        .getCode();
        if (status / 100 != 2) {
            throw new ConnectException(
                    "the proxy rejected a tunnel to " + origin + " with status " + status);
        }
    }

    private static DefaultBHttpClientConnection newHttpConnection(Socket connectedSocket)
            throws IOException {
        var parserFactory =
                new DefaultHttpResponseParserFactory(HTTP1_CONFIG, new StatusLineParser(), null);
        var connection =
                new DefaultBHttpClientConnection(
                        HTTP1_CONFIG, null, null, null, null, null, parserFactory);
        connection.bind(connectedSocket);
        return connection;
    }

    private ClassicHttpRequest toHttpCoreRequest(Request request) {
        boolean absoluteForm = proxy.isPresent() && !origin.isSecure();
        String host = origin.authority();
        // Virtual hosts and proxies may not recognize a name with its default port.
        if (origin.port() == (origin.isSecure() ? 443 : 80)) {
            host = host.substring(0, host.lastIndexOf(':'));
        }
        String target = (absoluteForm ? "http://" + host : "") + request.target();
        var message = new BasicClassicHttpRequest(request.method(), null, null, target);
        message.addHeader(HttpHeaders.HOST, host);
        request.headers().forEach(message::addHeader);
        if (request.body().length > 0 || !request.method().equals("GET")) {
            message.addHeader(HttpHeaders.CONTENT_LENGTH, request.body().length);
            message.setEntity(new ByteArrayEntity(request.body(), null));
        }
        return message;
    }

    private Response readResponse(ClassicHttpResponse head, int maxBytes) throws IOException {
        Map<String, String> headers = new HashMap<>();
        for (Header header : head.getHeaders()) {
            headers.putIfAbsent(header.getName().toLowerCase(Locale.ROOT), header.getValue());
        }
        if (head.getEntity() == null) return new Response(head.getCode(), headers, new byte[0]);
        // The stream is deliberately not closed, because closing it would read the rest of the
        // body, however long.
        var content = head.getEntity().getContent();
        byte[] body = content.readNBytes(maxBytes);
        if (content.read() >= 0) {
            throw new ProtocolException(
                    "the response from " + origin + " exceeds " + maxBytes + " bytes");
        }
        return new Response(head.getCode(), headers, body);
    }

    /** Maps a failure to the exceptions that {@link HttpClient#send} documents. */
    private IOException translateException(Exception cause) {
        IOException failure;
        if (timedOut) {
            failure = new SocketTimeoutException("the request to " + origin + " timed out");
        } else if (Thread.currentThread().isInterrupted()) {
            failure = new InterruptedIOException("the request to " + origin + " was interrupted");
        } else if (cause instanceof NoHttpResponseException
                || cause instanceof ConnectionClosedException
                || cause instanceof TruncatedChunkException) {
            failure = new EOFException(origin + " closed the connection before the response ended");
        } else if (cause instanceof HttpException
                || cause instanceof MessageConstraintException
                || cause instanceof MalformedChunkCodingException) {
            failure = new ProtocolException(cause.getMessage());
        } else {
            return (IOException) cause;
        }
        failure.initCause(cause);
        return failure;
    }

    @Override
    public void close(CloseMode mode) {
        close();
    }

    @Override
    public void close() {
        closed = true;
        Closer.closeQuietly(socket);
    }

    /**
     * Parses the status line. If the server does not speak HTTP, fails with the same message as
     * Go's HTTP client.
     */
    private static final class StatusLineParser extends BasicLineParser {
        @Override
        public StatusLine parseStatusLine(CharArrayBuffer line) throws ParseException {
            try {
                StatusLine status = super.parseStatusLine(line);
                if (status.getStatusCode() >= 100 && status.getStatusCode() <= 999) return status;
            } catch (ParseException | IllegalArgumentException e) {
                // Reported below.
            }
            throw new ParseException("malformed HTTP response \"" + line + "\"");
        }
    }
}
