package io.quorate.e2e.framework;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * An HTTP/1.1 connection that sends requests verbatim, including invalid ones that client libraries
 * would reject. Request strings have one character per byte. Not thread-safe.
 */
public final class RawHttpConnection implements AutoCloseable {
    private static final int READ_TIMEOUT_MILLIS = 30_000;

    private final Socket socket;
    private final InputStream in;
    private boolean lastRequestWasHead;
    private ResponseHead head;
    private long remainingBodyBytes;

    /**
     * The status and headers of a response.
     *
     * @param headers the headers by lower-case name
     */
    public record ResponseHead(int status, Map<String, String> headers) {
        public String header(String name) {
            return headers.getOrDefault(name, "-");
        }
    }

    public RawHttpConnection(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(READ_TIMEOUT_MILLIS);
        in = new BufferedInputStream(socket.getInputStream());
    }

    /**
     * Sends a request; call {@link #readHead} next.
     *
     * @param headers header lines, each ending in CRLF; {@code Content-Length} is added
     */
    public void send(String method, String target, String headers, String body) throws IOException {
        String request =
                "%s %s HTTP/1.1\r\nHost: check\r\n%s%s\r\n%s"
                        .formatted(
                                method,
                                target,
                                headers,
                                body.isEmpty() ? "" : "Content-Length: " + body.length() + "\r\n",
                                body);
        socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
        lastRequestWasHead = method.equals("HEAD");
    }

    /** Reads the status line and headers of the response. */
    public ResponseHead readHead() throws IOException {
        int status = Integer.parseInt(readLine().split(" ", 3)[1]);
        Map<String, String> headers = new TreeMap<>();
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            int colon = line.indexOf(':');
            headers.put(
                    line.substring(0, colon).toLowerCase(Locale.ROOT),
                    line.substring(colon + 1).strip());
        }
        head = new ResponseHead(status, headers);
        remainingBodyBytes =
                lastRequestWasHead || status == 204
                        ? 0
                        : Long.parseLong(headers.getOrDefault("content-length", "0"));
        return head;
    }

    /**
     * Reads the next chunk of the body, which is one event in a watch stream. Returns an empty
     * string at the end.
     */
    public String readChunk() throws IOException {
        if (head.header("transfer-encoding").equals("chunked")) {
            String chunk = readString(Integer.parseInt(readLine(), 16));
            readLine();
            return chunk;
        }
        String rest = readString((int) remainingBodyBytes);
        remainingBodyBytes = 0;
        return rest;
    }

    /** Reads the rest of the body. */
    public String readBody() throws IOException {
        StringBuilder body = new StringBuilder();
        for (String chunk = readChunk(); !chunk.isEmpty(); chunk = readChunk()) body.append(chunk);
        return body.toString();
    }

    /** Returns whether the last response had {@code Connection: close}. */
    public boolean isClosing() {
        return head != null && head.header("connection").equals("close");
    }

    private String readString(int bytes) throws IOException {
        byte[] received = in.readNBytes(bytes);
        if (received.length < bytes) throw new EOFException("truncated response");
        return new String(received, StandardCharsets.UTF_8);
    }

    private String readLine() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int b = in.read(); b != '\n'; b = in.read()) {
            if (b < 0) throw new EOFException("truncated response");
            if (b != '\r') line.write(b);
        }
        return line.toString(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
