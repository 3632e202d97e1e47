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
 * Refuses plain HTTP requests that name another host than those that this member is known by
 * (HT-20): a web page whose name was made to point at the member cannot call it from a browser.
 */
public final class HostAllowlistFilter implements Filter {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.service.http");
    private static final Status MISDIRECTED = Status.create(421, "Misdirected Request");

    private final Set<String> hosts;

    /**
     * @param hosts names without ports; empty, or with {@code *}, for all
     */
    public HostAllowlistFilter(Set<String> hosts) {
        this.hosts = Set.copyOf(hosts);
    }

    @Override
    public void filter(FilterChain chain, RoutingRequest request, RoutingResponse response) {
        String host = request.headers().value(HeaderNames.HOST).orElse("");
        if (request.isSecure() || allows(host)) {
            chain.proceed();
        } else {
            PlainResponses.sendError(request, response, MISDIRECTED, logRejection(host));
        }
    }

    /**
     * @param hostHeader the Host header, empty for none
     */
    boolean allows(String hostHeader) {
        return hosts.isEmpty() || hosts.contains("*") || hosts.contains(hostName(hostHeader));
    }

    /** Logs that a host is not known, and says it to the client. */
    static String logRejection(String hostHeader) {
        String host = hostName(hostHeader);
        LOG.log(
                Level.WARNING,
                "rejecting HTTP request to prevent DNS rebinding attacks",
                LogFields.of("host", host));
        return "this member does not know the host \"%s\" of the request's Host header; name it in"
                        .formatted(host)
                + " --host-whitelist if it is one of the member's names";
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
