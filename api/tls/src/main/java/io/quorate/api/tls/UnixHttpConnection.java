package io.quorate.api.tls;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * One request of HTTP/1.1 on a socket of the file system, which no client of the JDK can reach. It
 * knows what members ask of each other and no more: bodies tell their length, and fit the heap. For
 * one thread.
 */
final class UnixHttpConnection extends HttpURLConnection {
    private static final int HEAD_BYTES_MAX = 64 << 10;
    private static final Pattern STATUS = Pattern.compile("HTTP/1\\.[01] (\\d{3}).*");

    private final UnixUrl server;
    private final Optional<SSLSocketFactory> tls;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private final Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private byte[] answer = {};

    UnixHttpConnection(UnixUrl server, String page, Optional<SSLSocketFactory> tls)
            throws IOException {
        super(URI.create("http://localhost" + page).toURL());
        this.server = server;
        this.tls = tls;
    }

    @Override
    public void connect() {
        // The socket is opened when the answer is asked for, since a body may yet be written.
    }

    /** Sends the request, reads the whole answer, and closes the socket. */
    private void exchange() throws IOException {
        if (connected) return;
        try (Socket raw = ChannelSocket.connect(server.file(), getConnectTimeout())) {
            raw.setSoTimeout(getReadTimeout());
            Socket socket = server.secure() ? secured(raw) : raw;
            send(socket.getOutputStream());
            receive(new BufferedInputStream(socket.getInputStream()));
        }
        connected = true;
    }

    private Socket secured(Socket raw) throws IOException {
        SSLSocketFactory factory = tls.orElseGet(HttpsURLConnection::getDefaultSSLSocketFactory);
        SSLSocket socket = (SSLSocket) factory.createSocket(raw, server.host(), 0, true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        return socket;
    }

    private void send(OutputStream out) throws IOException {
        setRequestProperty("Host", url.getHost());
        setRequestProperty("Content-Length", Integer.toString(body.size()));
        StringBuilder head = new StringBuilder(method + " " + url.getFile() + " HTTP/1.1\r\n");
        for (String name : getRequestProperties().keySet()) {
            String value = getRequestProperty(name);
            if (value.chars().anyMatch(Character::isISOControl)) {
                throw new IOException("the header " + name + " has a control character");
            }
            head.append(name).append(": ").append(value).append("\r\n");
        }
        out.write((head + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
        body.writeTo(out);
        out.flush();
    }

    private void receive(InputStream in) throws IOException {
        List<String> lines = head(in).lines().toList();
        for (String line : lines) {
            String[] field = line.split(":", 2);
            if (field.length == 2) headers.put(field[0], field[1].strip());
        }
        Matcher status = STATUS.matcher(lines.getFirst());
        int length = getContentLength();
        if (!status.matches() || length < 0) {
            throw new IOException(server.file() + " does not answer as a member does");
        }
        responseCode = Integer.parseInt(status.group(1));
        answer = in.readNBytes(length);
        if (answer.length < length) throw new EOFException("the answer was cut off");
    }

    private static String head(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
            int next = in.read();
            if (next < 0 || head.length() == HEAD_BYTES_MAX) {
                throw new IOException("the head of the answer does not end");
            }
            head.append((char) next);
        }
        return head.toString();
    }

    @Override
    public OutputStream getOutputStream() {
        return body;
    }

    @Override
    public int getResponseCode() throws IOException {
        exchange();
        return responseCode;
    }

    @Override
    public String getHeaderField(String name) {
        return headers.get(name);
    }

    @Override
    public InputStream getInputStream() throws IOException {
        if (getResponseCode() >= HTTP_BAD_REQUEST) {
            throw new IOException(server.file() + " answered " + responseCode);
        }
        return new ByteArrayInputStream(answer);
    }

    @Override
    public InputStream getErrorStream() {
        return new ByteArrayInputStream(answer);
    }

    @Override
    public boolean usingProxy() {
        return false;
    }

    @Override
    public void disconnect() {
        // No socket outlives the exchange.
    }
}
