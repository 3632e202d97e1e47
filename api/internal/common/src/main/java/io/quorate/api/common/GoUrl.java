package io.quorate.api.common;

import java.util.HexFormat;
import java.util.Locale;

/**
 * A URL parsed by the rules of Go 1.26's {@code url.Parse}, with Go's error messages. Immutable.
 *
 * <p>{@link java.net.URI} is unsuitable because it follows RFC 2396 and returns a null host for
 * names such as {@code stack_etcd1}. Use {@link MemberUrl} for listen, advertise and peer URLs, and
 * this class for URLs that may have a path or lack a port.
 *
 * @param scheme the scheme in lower case; empty if there is none
 * @param host the decoded host, without brackets and including the zone of an IPv6 address; may be
 *     empty
 * @param port the decimal digits of the port; may be empty, and the range is not checked
 * @param hostPort the decoded host and port as written, like Go's {@code URL.Host}
 * @param path the decoded path; for a URL such as {@code unix:a/b}, the undecoded part after the
 *     colon
 * @param suffix the query and the fragment with their delimiters, as written
 * @param base the URL without the suffix, normalized like Go's {@code URL.String}
 */
public record GoUrl(
        String scheme,
        String host,
        String port,
        String hostPort,
        String path,
        String suffix,
        String base) {
    // The characters that each component may contain unescaped, in addition to the unreserved
    // characters of RFC 3986.
    private static final String HOST_CHARS = "!$&'()*+,;=:[]<>\"";
    private static final String USERINFO_ACCEPTED_CHARS = "!$&'()*+,;=:@%";
    private static final String USERINFO_UNESCAPED_CHARS = "$&+,;=";
    private static final String PATH_ACCEPTED_CHARS = "!$&'()*+,;=:@[]%/";
    private static final String PATH_UNESCAPED_CHARS = "$&+,;=:@/";

    private static final String ESCAPED_PERCENT = "%25";

    /**
     * Parses an absolute or relative URL.
     *
     * @throws InvalidValueException with a message such as {@code parse "http://a:b": invalid port
     *     ":b" after host}
     */
    public static GoUrl parse(String text) {
        String bytes = Latin1Strings.encodeUtf8(text);
        int fragmentStart = bytes.indexOf('#');
        String urlForErrorMessage = fragmentStart < 0 ? bytes : bytes.substring(0, fragmentStart);
        String fragment =
                fragmentStart < 0 || fragmentStart == bytes.length() - 1
                        ? ""
                        : bytes.substring(fragmentStart);
        try {
            GoUrl url = parseComponents(urlForErrorMessage, fragment);
            // Go's message includes the fragment only if the error is in it.
            urlForErrorMessage = bytes;
            decode(fragment);
            return url;
        } catch (InvalidValueException e) {
            throw new InvalidValueException(
                    Latin1Strings.decodeUtf8(
                            "parse " + GoFormat.quote(urlForErrorMessage) + ": " + e.getMessage()));
        }
    }

    /**
     * Parses a URL, or an address without a scheme such as {@code host:2379} or {@code
     * [fe80::1%eth0]:2379}, in which nothing is percent-encoded.
     *
     * @throws InvalidValueException as {@link #parse} does
     */
    public static GoUrl parseEndpoint(String text) {
        return parse(text.contains("://") ? text : "//" + text.replace("%", ESCAPED_PERCENT));
    }

    /**
     * Adds a port to a {@code host} or {@code scheme://host} endpoint that has none. Returns other
     * text unchanged, including malformed endpoints and Unix domain sockets.
     */
    public static String withDefaultPort(String endpoint, int port) {
        return endpoint.replaceFirst(
                "^((?:https?://)?(?:\\[[^\\]]+\\]|[^:/\\[]+))(/?)$", "$1:" + port + "$2");
    }

    /** Returns whether Go's {@code net.SplitHostPort} accepts {@link #hostPort()}. */
    public boolean splitsIntoHostAndPort() {
        return hostPort.endsWith(":" + port)
                && host.indexOf(']') < 0
                && (hostPort.startsWith("[") || host.indexOf(':') < 0);
    }

    @Override
    public String toString() {
        return base + suffix;
    }

    /** Percent-encodes a decoded host, as in {@code [fe80::1%25eth0]}. */
    static String encodeHost(String hostPort) {
        return encode(Latin1Strings.encodeUtf8(hostPort), HOST_CHARS);
    }

    // The methods below work on strings of UTF-8 bytes, as Go does.

    private static GoUrl parseComponents(String url, String fragment) {
        if (url.chars().anyMatch(c -> c < ' ' || c == 0x7f)) {
            throw new InvalidValueException("net/url: invalid control character in URL");
        }
        String scheme = scheme(url);
        String base = scheme.isEmpty() ? "" : scheme + ":";
        int queryStart = url.indexOf('?');
        String rest = url.substring(base.length(), queryStart < 0 ? url.length() : queryStart);
        String suffix =
                Latin1Strings.decodeUtf8(
                        (queryStart < 0 ? "" : url.substring(queryStart)) + fragment);
        if (!rest.startsWith("/")) {
            if (!scheme.isEmpty()) {
                String opaque = Latin1Strings.decodeUtf8(rest);
                return new GoUrl(scheme, "", "", "", opaque, suffix, base + opaque);
            }
            if (rest.split("/", 2)[0].contains(":")) {
                throw new InvalidValueException("first path segment in URL cannot contain colon");
            }
        }
        String hostPort = "";
        if (rest.startsWith("//") && !(scheme.isEmpty() && rest.startsWith("///"))) {
            int slash = rest.indexOf('/', 2);
            String authority = rest.substring(2, slash < 0 ? rest.length() : slash);
            rest = slash < 0 ? "" : rest.substring(slash);
            int atSign = authority.lastIndexOf('@');
            hostPort = hostPort(authority.substring(atSign + 1), scheme);
            String user = atSign < 0 ? "" : normalizeUserInfo(authority.substring(0, atSign)) + "@";
            if (!(authority + rest).isEmpty()) base += "//" + user + encode(hostPort, HOST_CHARS);
        }
        String path = decode(rest);
        base += consistsOf(rest, PATH_ACCEPTED_CHARS) ? rest : encode(path, PATH_UNESCAPED_CHARS);
        int colon = hostPort.lastIndexOf(':');
        boolean hasPort = colon >= 0 && isPort(hostPort.substring(colon));
        String host = hasPort ? hostPort.substring(0, colon) : hostPort;
        if (host.startsWith("[")) host = host.substring(1, host.length() - 1);
        return new GoUrl(
                scheme,
                Latin1Strings.decodeUtf8(host),
                hasPort ? hostPort.substring(colon + 1) : "",
                Latin1Strings.decodeUtf8(hostPort),
                Latin1Strings.decodeUtf8(path),
                suffix,
                base);
    }

    /** Returns the scheme (RFC 3986, section 3.1) in lower case, or an empty string. */
    private static String scheme(String url) {
        for (int i = 0; i < url.length(); i++) {
            char c = url.charAt(i);
            if (c == ':') {
                if (i == 0) throw new InvalidValueException("missing protocol scheme");
                return url.substring(0, i).toLowerCase(Locale.ROOT);
            }
            if (!isLetter(c) && (i == 0 || !isDigit(c) && "+-.".indexOf(c) < 0)) break;
        }
        return "";
    }

    /** Validates and decodes the part of an authority after the user. */
    private static String hostPort(String raw, String scheme) {
        int openBracket = raw.lastIndexOf('[');
        if (openBracket > 0) throw new InvalidValueException("invalid IP-literal");
        if (openBracket == 0) {
            int closeBracket = raw.lastIndexOf(']');
            if (closeBracket < 0) throw new InvalidValueException("missing ']' in host");
            String port = raw.substring(closeBracket + 1);
            validateOptionalPort(port);
            return "[" + decodeIpv6(raw.substring(1, closeBracket)) + "]" + port;
        }
        boolean isHttp = scheme.equals("http") || scheme.equals("https");
        int colon = isHttp ? raw.indexOf(':') : raw.lastIndexOf(':');
        if (colon >= 0) validateOptionalPort(raw.substring(colon));
        return decodeHost(raw, false);
    }

    /** Decodes an IPv6 address with an optional zone (RFC 6874). */
    private static String decodeIpv6(String raw) {
        int percent = raw.indexOf(ESCAPED_PERCENT);
        String address = decodeHost(percent < 0 ? raw : raw.substring(0, percent), false);
        String zone = percent < 0 ? "" : decodeHost(raw.substring(percent), true);
        if (zone.equals("%") || IpLiteral.parse(address).isEmpty()) {
            throw new InvalidValueException(
                    "invalid host: ParseAddr("
                            + GoFormat.quote(address + zone)
                            + "): unable to parse IP");
        }
        if (address.indexOf(':') < 0) throw new InvalidValueException("invalid IP-literal");
        return address + zone;
    }

    /**
     * Decodes a host name or a zone. A host name may escape only non-ASCII bytes; a zone may escape
     * only a space and characters that need no escaping.
     */
    private static String decodeHost(String raw, boolean isZone) {
        for (int i = 0; i < raw.length(); i++) {
            char c = raw.charAt(i);
            if (c == '%') {
                char value = decodeEscapeAt(raw, i);
                boolean allowed =
                        isZone
                                ? value == ' ' || isUnreservedOrIn(value, HOST_CHARS)
                                : value >= 0x80;
                if (!allowed && value != '%') throw invalidEscape(raw, i);
                i += 2;
            } else if (c < 0x80 && !isUnreservedOrIn(c, HOST_CHARS)) {
                throw new InvalidValueException(
                        "invalid character " + GoFormat.quote(String.valueOf(c)) + " in host name");
            }
        }
        return decode(raw);
    }

    private static String normalizeUserInfo(String raw) {
        if (!consistsOf(raw, USERINFO_ACCEPTED_CHARS)) {
            throw new InvalidValueException("net/url: invalid userinfo");
        }
        String[] parts = raw.split(":", 2);
        for (int i = 0; i < parts.length; i++) {
            parts[i] = encode(decode(parts[i]), USERINFO_UNESCAPED_CHARS);
        }
        return String.join(":", parts);
    }

    private static void validateOptionalPort(String colonAndDigits) {
        if (!colonAndDigits.isEmpty() && !isPort(colonAndDigits)) {
            throw new InvalidValueException(
                    "invalid port " + GoFormat.quote(colonAndDigits) + " after host");
        }
    }

    private static boolean isPort(String text) {
        return text.startsWith(":") && text.chars().skip(1).allMatch(GoUrl::isDigit);
    }

    private static String decode(String raw) {
        StringBuilder decoded = new StringBuilder(raw.length());
        for (int i = 0; i < raw.length(); i++) {
            char c = raw.charAt(i);
            decoded.append(c == '%' ? decodeEscapeAt(raw, i) : c);
            if (c == '%') i += 2;
        }
        return decoded.toString();
    }

    private static char decodeEscapeAt(String raw, int offset) {
        if (offset + 2 >= raw.length()
                || !HexFormat.isHexDigit(raw.charAt(offset + 1))
                || !HexFormat.isHexDigit(raw.charAt(offset + 2))) {
            throw invalidEscape(raw, offset);
        }
        return (char) HexFormat.fromHexDigits(raw, offset + 1, offset + 3);
    }

    private static InvalidValueException invalidEscape(String raw, int offset) {
        String escape = raw.substring(offset, Math.min(offset + 3, raw.length()));
        return new InvalidValueException("invalid URL escape " + GoFormat.quote(escape));
    }

    private static String encode(String bytes, String unescapedChars) {
        StringBuilder encoded = new StringBuilder(bytes.length());
        for (char c : bytes.toCharArray()) {
            if (isUnreservedOrIn(c, unescapedChars)) encoded.append(c);
            else encoded.append('%').append(HexFormat.of().withUpperCase().toHexDigits((byte) c));
        }
        return encoded.toString();
    }

    private static boolean consistsOf(String bytes, String allowedChars) {
        return bytes.chars().allMatch(c -> isUnreservedOrIn(c, allowedChars));
    }

    private static boolean isUnreservedOrIn(int c, String allowedChars) {
        return isLetter(c) || isDigit(c) || "-._~".indexOf(c) >= 0 || allowedChars.indexOf(c) >= 0;
    }

    private static boolean isLetter(int c) {
        return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z';
    }

    private static boolean isDigit(int c) {
        return c >= '0' && c <= '9';
    }
}
