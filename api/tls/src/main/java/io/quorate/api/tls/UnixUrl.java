package io.quorate.api.tls;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;

/**
 * A URL that names a socket of the file system: {@code unix://localhost:2380} is the file {@code
 * localhost:2380} of the working directory, {@code unixs:///run/etcd/a} a whole path with TLS.
 *
 * @param file of the socket
 * @param secure whether connections are encrypted
 */
public record UnixUrl(Path file, boolean secure) {
    private static final Pattern FORM =
            Pattern.compile("(?i)unix(s?):(?://)?+([^\\x00]*[^\\x00/])");

    /** Reads a URL; empty for one of another scheme, or without a file. */
    public static Optional<UnixUrl> of(String url) {
        Matcher parts = FORM.matcher(url);
        if (!parts.matches()) return Optional.empty();
        return Optional.of(new UnixUrl(Path.of(parts.group(2)), !parts.group(1).isEmpty()));
    }

    /** The name that the server's certificate must have: that of the file, without a port. */
    public String host() {
        return file.getFileName().toString().replaceFirst(":\\d*$", "");
    }

    /**
     * Prepares a request of HTTP/1.1 to a member, at a URL of this kind or with {@code http} or
     * {@code https}.
     *
     * @param page with a slash in front
     * @param tls for URLs that ask for it; empty for the JVM's own
     */
    public static HttpURLConnection request(String url, String page, Optional<SSLSocketFactory> tls)
            throws IOException {
        Optional<UnixUrl> local = of(url);
        if (local.isPresent()) return new UnixHttpConnection(local.get(), page, tls);
        var connection = (HttpURLConnection) URI.create(url + page).toURL().openConnection();
        if (connection instanceof HttpsURLConnection https) {
            tls.ifPresent(https::setSSLSocketFactory);
        }
        return connection;
    }
}
