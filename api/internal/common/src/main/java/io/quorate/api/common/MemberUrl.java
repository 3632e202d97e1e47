package io.quorate.api.common;

import java.net.InetSocketAddress;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * A listen, advertise or peer URL: {@code http://host:port}, {@code https://host:port}, {@code
 * unix://path} or {@code unixs://path}. Immutable; instances with the same {@link #text()} are
 * equal.
 *
 * <p>The rules and error messages are those of Go's {@code net/url} and etcd's {@code types.URLs}.
 * Unlike etcd, this class rejects a query or fragment, a port above 65535, and a Unix domain socket
 * without a file name. Do not convert to {@link java.net.URI}, which returns a null host for names
 * such as {@code stack_etcd1}.
 */
public final class MemberUrl {
    private static final int MAX_PORT = 65_535;

    /** Go's {@code unicode.IsSpace}. */
    private static final Pattern WHITESPACE = Pattern.compile("\\p{IsWhite_Space}");

    private final String scheme;
    private final String host;
    private final int port;
    private final String text;

    private MemberUrl(String scheme, String host, int port, String text) {
        this.scheme = scheme;
        this.host = host;
        this.port = port;
        this.text = text;
    }

    /**
     * Parses one URL, ignoring leading and trailing white space.
     *
     * @throws InvalidValueException with etcd's message
     */
    public static MemberUrl parse(String input) {
        String text = trim(input);
        GoUrl url = GoUrl.parse(text);
        MemberUrl memberUrl =
                switch (url.scheme()) {
                    case "http", "https" -> tcpUrl(url, text);
                    case "unix", "unixs" -> unixSocketUrl(url, text);
                    default ->
                            throw new InvalidValueException(
                                    "URL scheme must be http, https, unix, or unixs: " + text);
                };
        if (!url.suffix().isEmpty()) {
            String lastComponent = memberUrl.isUnixSocket() ? "path" : "port";
            throw new InvalidValueException(
                    "URL must end after its " + lastComponent + ": " + text);
        }
        // The canonical form is stored and replicated, so it must be valid too.
        if (!memberUrl.text.equals(text)) GoUrl.parse(memberUrl.text);
        return memberUrl;
    }

    /** Parses one URL like {@link #parse}, but returns empty if it is invalid. */
    public static Optional<MemberUrl> tryParse(String input) {
        try {
            return Optional.of(parse(input));
        } catch (InvalidValueException e) {
            return Optional.empty();
        }
    }

    /**
     * Parses a comma-separated list.
     *
     * @return sorted and without duplicates; empty for an empty string
     * @throws InvalidValueException for the first invalid URL
     */
    public static List<MemberUrl> parseList(String input) {
        if (input.isEmpty()) return List.of();
        TreeMap<String, MemberUrl> urls = new TreeMap<>();
        for (String part : input.split(",", -1)) {
            MemberUrl url = parse(part);
            urls.put(url.text(), url);
        }
        return List.copyOf(urls.values());
    }

    /**
     * Builds the URL of a TCP address.
     *
     * @param scheme {@code http} or {@code https}
     * @param host as {@link #host()} returns it
     * @throws InvalidValueException if the parts do not form a valid URL
     */
    public static MemberUrl of(String scheme, String host, int port) {
        return parse(scheme + "://" + GoUrl.encodeHost(hostPort(host, port)));
    }

    /** Returns the {@link #text()} of each URL, in the same order. */
    public static List<String> toStrings(List<MemberUrl> urls) {
        return urls.stream().map(MemberUrl::text).toList();
    }

    /** Joins a host and a port like Go's {@code net.JoinHostPort}. */
    public static String hostPort(String host, int port) {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }

    /** Returns {@code http}, {@code https}, {@code unix} or {@code unixs}. */
    public String scheme() {
        return scheme;
    }

    /**
     * Returns the decoded host name or IP address, without brackets and with its zone ({@code
     * fe80::1%eth0}), or the path of a Unix domain socket. Empty for {@code http://:2380}.
     */
    public String host() {
        return host;
    }

    /** Returns the port in [0, 65535]; 0 for a Unix domain socket and for an empty port. */
    public int port() {
        return port;
    }

    /**
     * Returns the canonical form of the URL, which etcd stores and hashes into member IDs. A
     * request path can be appended to it.
     */
    public String text() {
        return text;
    }

    /** Returns whether connections use TLS. */
    public boolean isSecure() {
        return scheme.equals("https") || scheme.equals("unixs");
    }

    /** Returns whether both URLs name the same socket, with or without TLS. Port 0 names none. */
    public boolean isSameSocket(MemberUrl other) {
        return (isUnixSocket() || port() != 0)
                && isUnixSocket() == other.isUnixSocket()
                && hostPort().equals(other.hostPort());
    }

    /** Returns whether this is the URL of a Unix domain socket. */
    public boolean isUnixSocket() {
        return scheme.startsWith("unix");
    }

    /** Returns {@code host:port} or the path of the socket, as Go prints addresses. */
    public String hostPort() {
        return isUnixSocket() ? host : hostPort(host, port);
    }

    /** Returns the value for the {@code Host} header or {@code :authority}: ASCII, no zone. */
    public String authority() {
        return isUnixSocket() ? "localhost" : hostPort(serverName(), port);
    }

    /**
     * Returns the name that the server's certificate must match: the host without its zone, or the
     * file name of a Unix domain socket without a port.
     */
    public String serverName() {
        if (!isUnixSocket()) return IpLiteral.withoutZone(asciiHost());
        return host.substring(host.lastIndexOf('/') + 1).replaceFirst(":\\d*+$", "");
    }

    /**
     * Returns the file of a Unix domain socket.
     *
     * @throws IllegalStateException unless {@link #isUnixSocket()}
     */
    public Path socketPath() {
        if (!isUnixSocket()) throw new IllegalStateException(text + " is not a Unix domain socket");
        return Path.of(host);
    }

    /**
     * Resolves the host to its first address. May block on DNS.
     *
     * @return {@linkplain InetSocketAddress#isUnresolved() unresolved} if the host is unknown
     */
    public InetSocketAddress address() {
        return new InetSocketAddress(asciiHost(), port);
    }

    /** Returns the name to resolve: the host, in Punycode if it is an internationalized name. */
    public String asciiHost() {
        return HostLookup.toAscii(host);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MemberUrl url && text.equals(url.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return text;
    }

    private static MemberUrl tcpUrl(GoUrl url, String text) {
        if (!url.splitsIntoHostAndPort()) {
            throw new InvalidValueException(
                    "URL address does not have the form \"host:port\": " + text);
        }
        if (!url.path().isEmpty()) {
            throw new InvalidValueException("URL must not contain a path: " + text);
        }
        int port = 0;
        for (char digit : url.port().toCharArray()) {
            port = port * 10 + digit - '0';
            if (port > MAX_PORT) {
                throw new InvalidValueException(
                        "URL port must be at most " + MAX_PORT + ": " + text);
            }
        }
        return new MemberUrl(url.scheme(), url.host(), port, url.base());
    }

    private static MemberUrl unixSocketUrl(GoUrl url, String text) {
        String file = url.hostPort() + url.path();
        if (file.isEmpty() || file.endsWith("/") || !isValidPath(file)) {
            throw new InvalidValueException("URL must name a socket file: " + text);
        }
        return new MemberUrl(url.scheme(), file, 0, url.base());
    }

    @SuppressWarnings("ReturnValueIgnored") // Path.of is called only to validate the name.
    private static boolean isValidPath(String file) {
        try {
            Path.of(file);
            return true;
        } catch (InvalidPathException e) {
            return false;
        }
    }

    private static String trim(String text) {
        int from = 0;
        int to = text.length();
        while (from < to && WHITESPACE.matcher(text).region(from, from + 1).matches()) from++;
        while (from < to && WHITESPACE.matcher(text).region(to - 1, to).matches()) to--;
        return text.substring(from, to);
    }
}
