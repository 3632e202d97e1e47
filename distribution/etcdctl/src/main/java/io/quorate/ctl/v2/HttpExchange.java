package io.quorate.ctl.v2;

import io.grpc.Deadline;
import io.quorate.api.client.Tls;
import io.quorate.api.text.Bytes;
import io.quorate.ctl.v2.V2Failure.Stage;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * One request of HTTP/1.1 on a connection of its own.
 *
 * <p>Not by the clients of the JDK: {@code java.net.http} takes 0.4 s of CPU until its first
 * answer, several times as long as the whole tool. {@code HttpURLConnection} sends a request again
 * by itself when the connection ends before the answer, and a change might happen twice.
 */
final class HttpExchange implements AutoCloseable {
    private final URI endpoint;
    private final Deadline end;
    private Socket socket;
    private InputStream in;

    private HttpExchange(URI endpoint, Deadline end) {
        this.endpoint = endpoint;
        this.end = end;
    }

    /**
     * What came back.
     *
     * @param headers by their names in small letters
     * @param body a byte string
     */
    record Answer(int status, Map<String, String> headers, String body) {}

    /**
     * Sends a request and reads the whole answer, by the calling thread.
     *
     * @param authorization the value of that header; empty for nobody
     * @param end until when the answer must have begun
     * @param bodyEnd until when it must have come
     * @throws SocketTimeoutException when one of them has passed
     * @throws V2Failure for any other failure, in Go's words
     */
    static Answer send(
            URI endpoint,
            V2Call call,
            String authorization,
            Tls tls,
            Deadline end,
            Deadline bodyEnd)
            throws SocketTimeoutException, V2Failure {
        try (HttpExchange exchange = new HttpExchange(endpoint, end)) {
            exchange.connect(tls);
            return exchange.exchange(call, authorization, bodyEnd);
        }
    }

    // ---- the connection

    private void connect(Tls tls) throws SocketTimeoutException, V2Failure {
        boolean secure = "https".equals(endpoint.getScheme());
        if (!secure && !"http".equals(endpoint.getScheme())) {
            throw new V2Failure(
                    Stage.TAKEN, "unsupported protocol scheme \"" + endpoint.getScheme() + "\"");
        }
        int port = endpoint.getPort() >= 0 ? endpoint.getPort() : secure ? 443 : 80;
        String host = endpoint.getHost().replaceAll("[\\[\\]]", "");
        InetAddress[] addresses = resolve(host);
        try {
            reach(addresses, port);
            if (secure) socket = secured(socket, host, port, tls);
            in = new BufferedInputStream(socket.getInputStream());
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (ConnectException | NoRouteToHostException e) {
            String where = endpoint.getHost() + ":" + port;
            throw new V2Failure(
                    Stage.NOT_SENT, "dial tcp " + where + ": connect: " + reason(e.getMessage()));
        } catch (IOException | GeneralSecurityException e) {
            throw new V2Failure(Stage.TAKEN, Bytes.ofText(String.valueOf(e.getMessage())));
        }
    }

    /** Connects to the first address that does not refuse. */
    private void reach(InetAddress[] addresses, int port) throws IOException {
        for (int i = 0; ; i++) {
            socket = new Socket();
            socket.setTcpNoDelay(true);
            socket.setKeepAlive(true);
            try {
                socket.connect(new InetSocketAddress(addresses[i], port), millisLeft(end));
                return;
            } catch (ConnectException | NoRouteToHostException e) {
                socket.close();
                if (i == addresses.length - 1) throw e;
            }
        }
    }

    private static InetAddress[] resolve(String host) throws V2Failure {
        try {
            return InetAddress.getAllByName(host);
        } catch (UnknownHostException e) {
            throw new V2Failure(Stage.NOT_SENT, "dial tcp: lookup " + host + ": no such host");
        }
    }

    private static String reason(String message) {
        return message == null ? "failed" : message.toLowerCase(Locale.ROOT);
    }

    private Socket secured(Socket plain, String host, int port, Tls tls)
            throws IOException, GeneralSecurityException {
        String name = tls.serverName().orElse(host);
        SSLSocket secure =
                (SSLSocket) tls.context().getSocketFactory().createSocket(plain, name, port, true);
        SSLParameters parameters = secure.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        secure.setSSLParameters(parameters);
        secure.setSoTimeout(millisLeft(end));
        secure.startHandshake();
        return secure;
    }

    private static int millisLeft(Deadline end) throws SocketTimeoutException {
        long left = end.timeRemaining(TimeUnit.MILLISECONDS);
        if (end.isExpired()) throw new SocketTimeoutException();
        return Math.clamp(left, 1, Integer.MAX_VALUE);
    }

    // ---- request and answer

    private Answer exchange(V2Call call, String authorization, Deadline bodyEnd)
            throws SocketTimeoutException, V2Failure {
        try {
            socket.setSoTimeout(millisLeft(end));
            socket.getOutputStream().write(Bytes.toArray(request(call, authorization)));
            int status = status(line());
            Map<String, String> headers = headers();
            socket.setSoTimeout(millisLeft(bodyEnd));
            return new Answer(status, headers, Bytes.of(body(headers)));
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (EOFException e) {
            throw new V2Failure(Stage.TAKEN, "EOF");
        } catch (IllegalArgumentException badLength) {
            throw new V2Failure(Stage.TAKEN, "malformed HTTP response");
        } catch (IOException e) {
            throw new V2Failure(
                    Stage.CUT_OFF,
                    "read tcp " + endpoint.getAuthority() + ": read: " + reason(e.getMessage()));
        }
    }

    private String request(V2Call call, String authorization) {
        StringBuilder text = new StringBuilder(call.method()).append(' ');
        text.append(path(endpoint)).append(call.path()).append(" HTTP/1.1\r\n");
        text.append("Host: ").append(endpoint.getAuthority()).append("\r\n");
        text.append("User-Agent: etcdctl\r\nConnection: close\r\n");
        if (!authorization.isEmpty()) {
            text.append("Authorization: ").append(authorization).append("\r\n");
        }
        if (!call.type().isEmpty()) {
            text.append("Content-Type: ").append(call.type()).append("\r\n");
        }
        if (!call.body().isEmpty()) {
            text.append("Content-Length: ").append(call.body().length()).append("\r\n");
        }
        return text.append("\r\n").append(call.body()).toString();
    }

    /** What stands before the path of each request; mostly nothing. */
    static String path(URI endpoint) {
        String path = endpoint.getRawPath() == null ? "" : endpoint.getRawPath();
        return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    }

    private String line() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int c = in.read(); c != '\n'; c = in.read()) {
            if (c < 0) throw new EOFException();
            line.write(c);
        }
        return Bytes.of(line.toByteArray()).stripTrailing();
    }

    private static int status(String line) throws V2Failure {
        if (line.matches("HTTP/1\\.[01] [1-9][0-9]{2}( .*)?")) {
            return Integer.parseInt(line.substring(9, 12));
        }
        throw new V2Failure(Stage.TAKEN, "malformed HTTP response \"" + line + "\"");
    }

    private Map<String, String> headers() throws IOException {
        Map<String, String> headers = new TreeMap<>();
        for (String line = line(); !line.isEmpty(); line = line()) {
            int colon = line.indexOf(':');
            if (colon < 0) continue;
            String name = line.substring(0, colon).toLowerCase(Locale.ROOT);
            headers.put(name, line.substring(colon + 1).strip());
        }
        return headers;
    }

    private byte[] body(Map<String, String> headers) throws IOException {
        if (headers.getOrDefault("transfer-encoding", "").equalsIgnoreCase("chunked")) {
            return chunks();
        }
        String length = headers.getOrDefault("content-length", "");
        return length.isEmpty() ? in.readAllBytes() : whole(Integer.parseInt(length));
    }

    private byte[] chunks() throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        while (true) {
            int length = Integer.parseInt(line().replaceAll(";.*", "").strip(), 16);
            if (length == 0) return body.toByteArray();
            body.writeBytes(whole(length));
            line();
        }
    }

    private byte[] whole(int length) throws IOException {
        byte[] bytes = in.readNBytes(length);
        if (bytes.length < length) throw new EOFException();
        return bytes;
    }

    @Override
    public void close() {
        if (socket == null) return;
        try {
            socket.close();
        } catch (IOException e) {
            // The answer is there, or the failure told.
        }
    }
}
