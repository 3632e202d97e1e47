package io.quorate.transport.rafthttp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.api.common.MemberUrl;

import quorate.shaded.org.apache.hc.core5.http.Header;
import quorate.shaded.org.apache.hc.core5.http.HttpException;
import quorate.shaded.org.apache.hc.core5.http.MessageConstraintException;
import quorate.shaded.org.apache.hc.core5.http.ParseException;
import quorate.shaded.org.apache.hc.core5.http.impl.BasicHttpTransportMetrics;
import quorate.shaded.org.apache.hc.core5.http.impl.io.AbstractMessageParser;
import quorate.shaded.org.apache.hc.core5.http.impl.io.ChunkedOutputStream;
import quorate.shaded.org.apache.hc.core5.http.impl.io.SessionInputBufferImpl;
import quorate.shaded.org.apache.hc.core5.http.impl.io.SessionOutputBufferImpl;
import quorate.shaded.org.apache.hc.core5.http.io.SessionInputBuffer;
import quorate.shaded.org.apache.hc.core5.http.message.LazyLineParser;
import quorate.shaded.org.apache.hc.core5.util.CharArrayBuffer;

import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * The start line and header fields of an HTTP/1.1 request or response.
 *
 * @param startLine the start line
 * @param fields the values by name; case-insensitive in a head that was read
 */
record HttpMessageHead(String startLine, Map<String, String> fields) {
    /** The maximum line length, which also bounds the buffer for re-reading the start line. */
    static final int MAX_LINE_BYTES = 8 << 10;

    static final int MAX_FIELDS = 64;
    private static final int CHUNK_HEADER_BYTES = 32;

    static HttpMessageHead request(String method, String path, MemberUrl url) {
        return new HttpMessageHead(
                method + " " + path + " HTTP/1.1", Map.of("Host", url.authority()));
    }

    /** Returns a response head with an empty reason phrase (RFC 9112 §4). */
    static HttpMessageHead response(int status) {
        return new HttpMessageHead("HTTP/1.1 " + status + " ", Map.of());
    }

    /** Returns a copy with an additional field. */
    HttpMessageHead withHeader(String name, Object value) {
        Map<String, String> extendedFields = new LinkedHashMap<>(fields);
        extendedFields.put(name, value.toString());
        return new HttpMessageHead(startLine, extendedFields);
    }

    /** Returns the value of a field, or the empty string. */
    String header(String name) {
        return fields.getOrDefault(name, "");
    }

    /** Returns the status code, or 0 if this is not a response. */
    int status() {
        if (!startLine.startsWith("HTTP/1.")) return 0;
        var buffer = new CharArrayBuffer(startLine.length());
        buffer.append(startLine);
        try {
            return LazyLineParser.INSTANCE.parseStatusLine(buffer).getStatusCode();
        } catch (ParseException | IllegalArgumentException e) {
            return 0;
        }
    }

    byte[] encode() {
        StringBuilder text = new StringBuilder(startLine).append("\r\n");
        fields.forEach((name, value) -> text.append(name + ": " + value + "\r\n"));
        return text.append("\r\n").toString().getBytes(ISO_8859_1);
    }

    /**
     * Writes this head and returns the stream for a chunked body. The caller ends a complete body
     * with {@code finish} and {@code flush}, and never closes the stream: that would mark a
     * truncated body as complete.
     */
    ChunkedOutputStream startChunkedBody(OutputStream out) throws IOException {
        out.write(withHeader("Transfer-Encoding", "chunked").encode());
        var buffer = new SessionOutputBufferImpl(CHUNK_HEADER_BYTES);
        return new ChunkedOutputStream(buffer, out, PeerConnection.BUFFER_BYTES);
    }

    static HttpMessageHead read(InputStream in) throws IOException {
        String startLine = readLine(in);
        Map<String, String> fields = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        try {
            for (Header header :
                    AbstractMessageParser.parseHeaders(
                            newUnbufferedInput(),
                            new TextOnlyInputStream(in),
                            MAX_FIELDS + 1,
                            MAX_LINE_BYTES,
                            LazyLineParser.INSTANCE)) {
                fields.merge(header.getName(), header.getValue(), (a, b) -> a + "," + b);
            }
        } catch (HttpException | MessageConstraintException e) {
            throw new ProtocolException(e.getMessage());
        }
        return new HttpMessageHead(startLine, fields);
    }

    static String readLine(InputStream in) throws IOException {
        var startLine = new CharArrayBuffer(64);
        try {
            newUnbufferedInput().readLine(startLine, new TextOnlyInputStream(in));
        } catch (MessageConstraintException e) {
            throw new ProtocolException("line longer than " + MAX_LINE_BYTES + " bytes");
        }
        return startLine.toString().stripTrailing();
    }

    /**
     * Returns an HttpCore input buffer that never reads ahead. The connection has its own buffer,
     * which it hands over to the peer port's HTTP server for requests other than Raft's.
     */
    static SessionInputBuffer newUnbufferedInput() {
        return new SessionInputBufferImpl(
                new BasicHttpTransportMetrics(), 1, 0, MAX_LINE_BYTES, null);
    }

    /** Fails at the end of the stream, and at the first byte of a binary protocol such as TLS. */
    private static final class TextOnlyInputStream extends FilterInputStream {
        TextOnlyInputStream(InputStream in) {
            super(in);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int next = in.read();
            if (next < 0) throw new EOFException("the peer closed the connection");
            if (next < ' ' && next != '\r' && next != '\n' && next != '\t') {
                throw new ProtocolException(
                        "data that is not HTTP; use the same scheme (http or https) in all peer"
                                + " URLs");
            }
            target[offset] = (byte) next;
            return 1;
        }
    }
}
