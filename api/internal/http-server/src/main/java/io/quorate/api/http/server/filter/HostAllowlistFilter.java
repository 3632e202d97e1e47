package io.quorate.api.http.server.filter;

import io.helidon.http.HeaderNames;
import io.helidon.http.Status;
import io.helidon.webserver.http.Filter;
import io.helidon.webserver.http.FilterChain;
import io.helidon.webserver.http.RoutingRequest;
import io.helidon.webserver.http.RoutingResponse;
import io.quorate.api.common.LogFields;

import java.lang.System.Logger.Level;
import java.util.Set;

/**
 * Rejects plaintext HTTP requests whose {@code Host} header is not in the allowlist. This prevents
 * DNS rebinding attacks, in which a web page makes its own host name resolve to the member.
 */
public final class HostAllowlistFilter implements Filter {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.http");
    private static final Status MISDIRECTED = Status.create(421, "Misdirected Request");

    private final Set<String> allowedHosts;

    /**
     * Creates a filter.
     *
     * @param allowedHosts the allowed host names, without ports; all hosts are allowed if the set
     *     is empty or contains {@code *}
     */
    public HostAllowlistFilter(Set<String> allowedHosts) {
        this.allowedHosts = Set.copyOf(allowedHosts);
    }

    @Override
    public void filter(FilterChain chain, RoutingRequest request, RoutingResponse response) {
        String host = request.headers().value(HeaderNames.HOST).orElse("");
        if (request.isSecure() || allows(host)) {
            chain.proceed();
        } else {
            PlainResponses.sendError(request, response, MISDIRECTED, logAndDescribeRejection(host));
        }
    }

    /**
     * Returns whether a host is allowed.
     *
     * @param hostHeader the {@code Host} header; empty if it is absent
     */
    boolean allows(String hostHeader) {
        return allowedHosts.isEmpty()
                || allowedHosts.contains("*")
                || allowedHosts.contains(hostName(hostHeader));
    }

    /** Logs the rejection of a host, and returns the error message for the client. */
    static String logAndDescribeRejection(String hostHeader) {
        String host = hostName(hostHeader);
        LOG.log(
                Level.WARNING,
                "rejecting HTTP request to prevent DNS rebinding attacks",
                LogFields.of("host", host));
        return "the Host header \"%s\" is not allowed; add it to".formatted(host)
                + " --host-whitelist if it is a name of this member";
    }

    private static String hostName(String hostHeader) {
        int colon = hostHeader.lastIndexOf(':');
        if (hostHeader.startsWith("[") && hostHeader.indexOf(']') > 0) {
            return hostHeader.substring(1, hostHeader.indexOf(']'));
        }
        return colon > 0 && hostHeader.indexOf(':') == colon
                ? hostHeader.substring(0, colon)
                : hostHeader;
    }
}
