package io.quorate.api.client.endpoint;

import io.quorate.api.common.GoUrl;
import io.quorate.api.common.HostLookup;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.IpLiteral;
import io.quorate.api.common.MemberUrl;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A parsed client endpoint of a member.
 *
 * @param host the host name or IP address, without brackets. For a Unix domain socket, the name
 *     that the server's certificate must match: the file name up to the first colon
 * @param port 1 to 65535; 0 for a Unix domain socket
 * @param tls whether the connection uses TLS
 * @param unixSocket the path of the Unix domain socket; empty for TCP
 */
public record ClientEndpoint(String host, int port, boolean tls, Optional<Path> unixSocket) {
    private static final int DEFAULT_PORT = 80;
    private static final int DEFAULT_TLS_PORT = 443;

    /**
     * Parses {@code http://host:port}, {@code https://host:port}, {@code host:port}, {@code
     * unix:path} or {@code unixs:path}. The last two may have {@code //} before the path. As in
     * etcd's client, {@code unix} endpoints and endpoints without a scheme use TLS if TLS is
     * configured.
     *
     * @throws IllegalArgumentException if the endpoint is malformed; the message is suitable for
     *     users
     */
    public static ClientEndpoint parse(String text, boolean tlsConfigured) {
        String address = text.strip();
        if (address.startsWith("unix:")) {
            return parseUnixSocket(text, address.substring(5), tlsConfigured);
        }
        if (address.startsWith("unixs:")) return parseUnixSocket(text, address.substring(6), true);
        GoUrl url;
        try {
            url = GoUrl.parseEndpoint(address);
        } catch (InvalidValueException e) {
            throw new IllegalArgumentException("endpoint \"" + text + "\": " + e.getMessage(), e);
        }
        boolean tls =
                switch (url.scheme()) {
                    case "" -> tlsConfigured;
                    case "http" -> false;
                    case "https" -> true;
                    default ->
                            throw new IllegalArgumentException(
                                    "endpoint \""
                                            + text
                                            + "\": use http://, https://, unix:// or unixs://");
                };
        int port = tls ? DEFAULT_TLS_PORT : DEFAULT_PORT;
        if (!url.port().isEmpty() || url.hostPort().endsWith(":")) {
            port = parsePort(text, url.port());
        }
        if (url.hostPort().isEmpty()) {
            throw new IllegalArgumentException("endpoint \"" + text + "\" has no host");
        }
        // As in Go, ":2379" is on this host.
        String host = url.host().isEmpty() ? "localhost" : url.host();
        return new ClientEndpoint(host, port, tls, Optional.empty());
    }

    private static ClientEndpoint parseUnixSocket(String text, String address, boolean tls) {
        try {
            Path file = Path.of(address.startsWith("//") ? address.substring(2) : address);
            String name = String.valueOf(file.getFileName());
            if (!name.isEmpty() && !name.equals("null")) {
                int colon = name.indexOf(':');
                String host = colon > 0 ? name.substring(0, colon) : name;
                return new ClientEndpoint(host, 0, tls, Optional.of(file));
            }
        } catch (InvalidPathException e) {
            // Reported below, with the full endpoint.
        }
        throw new IllegalArgumentException("endpoint \"" + text + "\" has no socket path");
    }

    private static int parsePort(String text, String digits) {
        try {
            int port = Integer.parseInt(digits);
            if (port >= 1 && port <= 65535) {
                return port;
            }
        } catch (NumberFormatException e) {
            // Reported below, with the full endpoint.
        }
        throw new IllegalArgumentException(
                "endpoint \"" + text + "\": the port must be 1 to 65535");
    }

    /** Returns the address for messages: the socket path, or the host and port. */
    public String displayAddress() {
        return unixSocket.isPresent()
                ? unixSocket.get().toString()
                : MemberUrl.hostPort(host, port);
    }

    /** Returns the value of the {@code :authority} pseudo-header. */
    public String authority() {
        // Uses a fixed value, because a file name may contain characters that are invalid in an
        // authority, and servers ignore the authority.
        if (unixSocket.isPresent()) return "localhost";
        return MemberUrl.hostPort(serverName(), port);
    }

    /** Returns the name that the server's certificate must match. */
    public String serverName() {
        return unixSocket.isPresent() ? host : IpLiteral.withoutZone(HostLookup.toAscii(host));
    }
}
