package io.quorate.engine.service.console;

import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.engine.service.console.query.ConsoleException;

import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Protects the console against cross-site request forgery and DNS rebinding, regardless of {@code
 * --cors}.
 *
 * <ul>
 *   <li>A request must carry a custom header. Browsers send it cross-origin only after a CORS
 *       preflight, which the console never grants.
 *   <li>The browser must report the request as same-origin.
 *   <li>A DNS rebinding attack would also appear same-origin. Without TLS, the host must therefore
 *       be an IP address, {@code localhost} or a configured name.
 * </ul>
 */
final class SameOriginGuard {
    /**
     * Sent with every response: allows only the console's own scripts, and forbids HTML injection
     * and framing.
     */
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
                "unknown host name "
                        + name
                        + "; open the console by IP address, or add the name to --host-whitelist");
    }

    void requireSameOrigin(HttpRequest request) {
        boolean hasConsoleHeader = !request.header("x-quorate-console").isEmpty();
        if (request.method().equals("POST") && hasConsoleHeader && isSameOrigin(request)) return;
        throw new ConsoleException(
                403,
                "the console accepts only same-origin requests from its own pages; other clients"
                        + " must use /v3");
    }

    /**
     * Checks {@code Sec-Fetch-Site}. Browsers send that header only to secure origins, so this
     * falls back to {@code Origin}, which they send with every POST.
     */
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
