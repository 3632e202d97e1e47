package io.quorate.engine.node;

import io.quorate.api.tls.UnixUrl;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;

/**
 * Connections to the pages of peers, each for one request. The addresses of a host are tried in
 * turn, for a peer may listen at one of them only, and the JDK tries the first. Any thread.
 *
 * @param timeout for each address and for each part of an answer
 * @param secure for URLs with https; empty for the JVM's own
 */
public record PeerConnections(Duration timeout, Optional<SSLSocketFactory> secure) {
    /** Sets the method and the header fields of a connection that is not connected yet. */
    @FunctionalInterface
    public interface Request {
        void describe(HttpURLConnection connection) throws IOException;
    }

    /**
     * A connection on which no request has been sent yet.
     *
     * @param url a peer URL
     * @param page with a slash in front
     * @param request says what will be asked
     * @throws IOException that of the first address, when none can be reached
     */
    public HttpURLConnection open(String url, String page, Request request) throws IOException {
        if (UnixUrl.of(url).isPresent()) {
            HttpURLConnection local = byName(url, page);
            request.describe(local);
            return local;
        }
        InetAddress[] addresses = InetAddress.getAllByName(URI.create(url).toURL().getHost());
        IOException first = null;
        for (InetAddress address : addresses) {
            HttpURLConnection connection =
                    first == null ? byName(url, page) : at(address, url, page);
            request.describe(connection);
            try {
                connection.connect();
                return connection;
            } catch (SocketException | SocketTimeoutException e) {
                if (first == null) first = e;
            }
        }
        throw first;
    }

    private HttpURLConnection byName(String url, String page) throws IOException {
        HttpURLConnection connection = UnixUrl.request(url, page, secure);
        connection.setConnectTimeout((int) timeout.toMillis());
        connection.setReadTimeout((int) timeout.toMillis());
        connection.setInstanceFollowRedirects(false);
        connection.setRequestProperty("Connection", "close");
        return connection;
    }

    private HttpURLConnection at(InetAddress address, String url, String page) throws IOException {
        if (byName(url, page) instanceof HttpsURLConnection https) {
            // The name stays in the URL: the peer's certificate is checked against it.
            https.setSSLSocketFactory(new PinnedSockets(https.getSSLSocketFactory(), address));
            return https;
        }
        String number = address.getHostAddress();
        String host = address instanceof Inet6Address ? "[" + number + "]" : number;
        return byName("http://" + host + ":" + URI.create(url).toURL().getPort(), page);
    }
}
