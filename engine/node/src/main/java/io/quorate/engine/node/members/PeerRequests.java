package io.quorate.engine.node.members;

import io.quorate.api.tls.UnixUrl;
import io.quorate.engine.node.PeerConnections;
import io.quorate.engine.state.Member;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

import javax.net.ssl.SSLSocketFactory;

/** Requests to the pages of other members' peer addresses. They block. Any thread. */
public final class PeerRequests {
    private static final int TEXT_BYTES_MAX = 64 << 10;

    /** The keys of a lease may be in it. */
    private static final int ANSWER_BYTES_MAX = 100 << 20;

    private final PeerConnections connections;

    /**
     * @param timeout for a connection and for each part of an answer
     * @param secure for URLs with https; empty for the JVM's own
     */
    public PeerRequests(Duration timeout, Optional<SSLSocketFactory> secure) {
        this.connections = new PeerConnections(timeout, secure);
    }

    /** An answer other than 200. */
    public static final class Refused extends IOException {
        private static final long serialVersionUID = 1;

        private final String text;

        Refused(int status, String text) {
            super("the member answered " + status + ": " + text);
            this.text = text;
        }

        /** What it says, without white space around it. */
        public String text() {
            return text;
        }
    }

    /**
     * @throws Refused for any answer but 200
     * @throws IOException when there is none
     */
    public byte[] get(String url, String page, Map<String, String> headers) throws IOException {
        HttpURLConnection connection =
                connections.open(
                        url, page, request -> headers.forEach(request::setRequestProperty));
        try {
            return answer(connection);
        } finally {
            connection.disconnect();
        }
    }

    /** As {@link #get(String, String, Map)}, with JSON in the body and for a short answer. */
    public byte[] get(String url, String page, String json, Map<String, String> headers)
            throws IOException {
        if (UnixUrl.of(url).isPresent()) {
            // Unlike those of the JDK, these connections leave a GET with a body a GET.
            HttpURLConnection connection =
                    connections.open(
                            url, page, request -> headers.forEach(request::setRequestProperty));
            connection.getOutputStream().write(json.getBytes(StandardCharsets.UTF_8));
            return answer(connection);
        }
        return GetWithBody.ask(
                URI.create(url + page),
                json,
                headers,
                (int) connections.timeout().toMillis(),
                connections.secure());
    }

    /**
     * As {@link #post(String, String, byte[], Map)}, at the first peer URL of a member that
     * answers.
     *
     * @param page with a slash in front
     */
    public byte[] post(Member member, String page, byte[] body, Map<String, String> headers)
            throws IOException {
        IOException last = new IOException("the member has no peer URL");
        for (String url : member.peerUrls()) {
            try {
                return post(url, page, body, headers);
            } catch (Refused e) {
                throw e;
            } catch (IOException e) {
                last = e;
            }
        }
        throw last;
    }

    /**
     * @throws Refused for any answer but 200
     * @throws IOException when there is none
     */
    private byte[] post(String url, String page, byte[] body, Map<String, String> headers)
            throws IOException {
        HttpURLConnection connection =
                connections.open(
                        url,
                        page,
                        request -> {
                            headers.forEach(request::setRequestProperty);
                            request.setRequestProperty("Content-Type", "application/protobuf");
                            request.setFixedLengthStreamingMode(body.length);
                            request.setRequestMethod("POST");
                            request.setDoOutput(true);
                        });
        try {
            try (OutputStream out = connection.getOutputStream()) {
                out.write(body);
            }
            return answer(connection);
        } finally {
            connection.disconnect();
        }
    }

    private static byte[] answer(HttpURLConnection connection) throws IOException {
        int status = connection.getResponseCode();
        if (status != HttpURLConnection.HTTP_OK) {
            throw new Refused(status, text(connection.getErrorStream()));
        }
        try (InputStream in = connection.getInputStream()) {
            return in.readNBytes(ANSWER_BYTES_MAX);
        }
    }

    private static String text(InputStream body) throws IOException {
        return body == null
                ? ""
                : new String(body.readNBytes(TEXT_BYTES_MAX), StandardCharsets.UTF_8).strip();
    }
}
