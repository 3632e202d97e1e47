package io.quorate.engine.service.console;

import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.engine.service.console.query.ConsoleException;

import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Keeps pages of other origins out, whatever {@code --cors} says.
 *
 * <ul>
 *   <li>A call must have a header that a browser sends across origins only when the server has
 *       agreed, and the console never agrees.
 *   <li>What the browser says about the calling page must be "this origin".
 *   <li>A foreign name that was made to point at the member would be "this origin". So without TLS
 *       the host must be an address, {@code localhost}, or a name of the configuration.
 * </ul>
 */
final class SameOriginGuard {
    /** Goes with every answer: only our files run, no text becomes markup, nobody frames us. */
    static final HeaderFields SECURITY_HEADERS =
            HeaderFields.of(
                    "Content-Security-Policy",
                    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
                            + " connect-src 'self'; base-uri 'none'; form-action 'none';"
                            + " frame-ancestors 'none'; require-trusted-types-for 'script';"
                            + " trusted-types 'none'",
                    "Cross-Origin-Opener-Policy",
                    "same-origin",
                    "Cross-Origin-Resource-Policy",
                    "same-origin",
                    "Referrer-Policy",
                    "same-origin",
                    "X-Content-Type-Options",
                    "nosniff");

    private static final Pattern LITERAL_HOST =
            Pattern.compile("localhost|\\d+(\\.\\d+){3}|\\[[\\p{XDigit}:.]+]");
    private static final Pattern PORT = Pattern.compile(":\\d*$");

    private final Set<String> hostNames = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

    SameOriginGuard(Set<String> hostNames) {
        this.hostNames.addAll(hostNames);
    }

    void requireKnownHost(HttpRequest request) {
        String name = PORT.matcher(request.header("host")).replaceFirst("");
        if (isEncrypted(request)
                || LITERAL_HOST.matcher(name).matches()
                || hostNames.contains(name)) {
            return;
        }
        throw new ConsoleException(
                421,
                "the console does not know this member by the name "
                        + name
                        + "; use its address, or add the name to --host-whitelist");
    }

    void requireSameOrigin(HttpRequest request) {
        boolean hasConsoleHeader = !request.header("x-quorate-console").isEmpty();
        if (request.method().equals("POST") && hasConsoleHeader && isSameOrigin(request)) return;
        throw new ConsoleException(403, "the console answers its own pages only; programs use /v3");
    }

    /** Browsers send Sec-Fetch-Site to secure addresses only, and Origin with every POST. */
    private static boolean isSameOrigin(HttpRequest request) {
        String site = request.header("sec-fetch-site");
        if (!site.isEmpty()) return site.equals("same-origin");
        String expectedOrigin =
                (isEncrypted(request) ? "https://" : "http://") + request.header("host");
        return request.header("origin").equalsIgnoreCase(expectedOrigin);
    }

    private static boolean isEncrypted(HttpRequest request) {
        return Boolean.TRUE.equals(request.attributes().get(ConnectionAttributes.ENCRYPTED));
    }
}
