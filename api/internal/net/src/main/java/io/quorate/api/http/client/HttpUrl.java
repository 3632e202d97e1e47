package io.quorate.api.http.client;

import io.quorate.api.common.GoUrl;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;

/**
 * A URL that, unlike a {@link MemberUrl}, may omit the port and may have a path and a query.
 *
 * @param origin the server
 * @param target path and query, percent-encoded; empty if there is neither
 */
public record HttpUrl(MemberUrl origin, String target) {
    /**
     * Parses a URL by Go's rules, dropping user information and the fragment. The path of a {@code
     * unix} or {@code unixs} URL names the socket file, so its target is empty.
     *
     * @throws InvalidValueException if the URL is invalid, has no host or has another scheme
     */
    public static HttpUrl parse(String text) {
        GoUrl url = GoUrl.parse(text);
        int defaultPort =
                switch (url.scheme()) {
                    case "http" -> 80;
                    case "https" -> 443;
                    case "unix", "unixs" -> 0;
                    default ->
                            throw new InvalidValueException(
                                    "unsupported protocol scheme \"" + url.scheme() + "\"");
                };
        if (defaultPort == 0) return new HttpUrl(MemberUrl.parse(text), "");
        if (url.host().isEmpty()) throw new InvalidValueException("http: no Host in request URL");
        if (url.port().length() > 5) throw new InvalidValueException("invalid port " + url.port());
        int port = url.port().isEmpty() ? defaultPort : Integer.parseInt(url.port());
        int pathStart = url.base().indexOf('/', url.scheme().length() + "://".length());
        String path = pathStart < 0 ? "" : url.base().substring(pathStart);
        String query = url.suffix().split("#", -1)[0].replace(" ", "%20");
        return new HttpUrl(MemberUrl.of(url.scheme(), url.host(), port), path + query);
    }

    /** Returns the request target for a path below this URL, which should have no query. */
    public String resolve(String path) {
        String joined =
                (target.endsWith("/") ? target.substring(0, target.length() - 1) : target) + path;
        return joined.startsWith("/") ? joined : "/" + joined;
    }
}
