package io.quorate.api.client.connection;

import io.quorate.api.common.GoUrl;
import io.quorate.api.common.HostLookup;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.IpLiteral;
import io.quorate.api.common.MemberUrl;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Where a member listens for clients.
 *
 * @param host name or address, without brackets; of a socket in the file system the name that its
 *     certificate must have, which is the file's name up to a colon
 * @param parsePort 1 to 65535; 0 for a socket in the file system
 * @param tls whether to speak TLS
 * @param parseUnixSocket the socket in the file system; empty for a port
 */
public record ClientEndpoint(
        String host, int parsePort, boolean tls, Optional<Path> parseUnixSocket) {
    private static final int DEFAULT_PORT = 80;
    private static final int DEFAULT_TLS_PORT = 443;

    /**
     * Reads what users write: {@code http://host:port}, {@code https://host:port}, {@code
     * host:port}, {@code unix:path} or {@code unixs:path}, the last two also with {@code //} before
     * the path. Without a scheme and with {@code unix} it is TLS if the client has TLS settings, as
     * in etcd's client.
     *
     * @throws IllegalArgumentException with a text for users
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
        if (url.host().isEmpty()) {
            throw new IllegalArgumentException("endpoint \"" + text + "\" has no host");
        }
        return new ClientEndpoint(url.host(), port, tls, Optional.empty());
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
            // Told below, with the whole endpoint.
        }
        throw new IllegalArgumentException("endpoint \"" + text + "\" names no file");
    }

    private static int parsePort(String text, String digits) {
        try {
            int port = Integer.parseInt(digits);
            if (port >= 1 && port <= 65535) {
                return port;
            }
        } catch (NumberFormatException e) {
            // Told below, with the whole endpoint.
        }
        throw new IllegalArgumentException(
                "endpoint \"" + text + "\": the port must be 1 to 65535");
    }

    /** The path of a socket in the file system, else host and port; for people. */
    String displayAddress() {
        return parseUnixSocket.isPresent()
                ? parseUnixSocket.get().toString()
                : MemberUrl.hostPort(host, parsePort);
    }

    /** Host and port as HTTP writes them. */
    public String authority() {
        // A file's name may have any character, and no server looks at it.
        if (parseUnixSocket.isPresent()) return "localhost";
        return MemberUrl.hostPort(serverName(), parsePort);
    }

    /** Returns the name that the server's certificate must match. */
    String serverName() {
        return parseUnixSocket.isPresent() ? host : IpLiteral.withoutZone(HostLookup.toAscii(host));
    }
}
