package io.quorate.engine.node.members;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * A GET with JSON in its body, which is how etcd wants to be asked for a hash (PE-03). The JDK's
 * URL connection turns such a request into a POST, and its newer client takes no socket factory.
 * The answers are short, so neither server sends them in chunks.
 */
final class GetWithBody {
    private static final int ANSWER_BYTES_MAX = 64 << 10;
    private static final Pattern ANSWER =
            Pattern.compile("(?s)HTTP/1\\.[01] (\\d{3}).*?\r\n\r\n(.*)");

    private GetWithBody() {}

    /** As {@link PeerRequests#get(String, String, Map)}. */
    static byte[] ask(
            URI page,
            String json,
            Map<String, String> headers,
            int timeoutMillis,
            Optional<SSLSocketFactory> secure)
            throws IOException {
        try (Socket raw = new Socket()) {
            raw.connect(new InetSocketAddress(page.getHost(), page.getPort()), timeoutMillis);
            raw.setSoTimeout(timeoutMillis);
            Socket socket = page.getScheme().equals("https") ? secured(raw, page, secure) : raw;
            socket.getOutputStream().write(request(page, json, headers));
            byte[] bytes = socket.getInputStream().readNBytes(ANSWER_BYTES_MAX);
            Matcher answer = ANSWER.matcher(new String(bytes, UTF_8));
            if (!answer.matches()) throw new IOException("the member does not answer in HTTP");
            int status = Integer.parseInt(answer.group(1));
            if (status != HttpURLConnection.HTTP_OK) {
                throw new PeerRequests.Refused(status, answer.group(2).strip());
            }
            return answer.group(2).getBytes(UTF_8);
        }
    }

    private static byte[] request(URI page, String json, Map<String, String> headers) {
        List<String> lines = new ArrayList<>();
        lines.add("GET " + page.getRawPath() + " HTTP/1.1");
        lines.add("Host: " + page.getRawAuthority());
        lines.add("Connection: close");
        lines.add("Content-Type: application/json");
        lines.add("Content-Length: " + json.getBytes(UTF_8).length);
        headers.forEach((name, value) -> lines.add(name + ": " + value));
        return (String.join("\r\n", lines) + "\r\n\r\n" + json).getBytes(UTF_8);
    }

    private static Socket secured(Socket raw, URI page, Optional<SSLSocketFactory> secure)
            throws IOException {
        SSLSocketFactory sockets = secure.orElseGet(HttpsURLConnection::getDefaultSSLSocketFactory);
        var socket = (SSLSocket) sockets.createSocket(raw, page.getHost(), page.getPort(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        return socket;
    }
}
