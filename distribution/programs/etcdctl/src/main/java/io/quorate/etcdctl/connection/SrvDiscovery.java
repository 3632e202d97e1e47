package io.quorate.etcdctl.connection;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.dns.DnsException;
import io.quorate.api.dns.DnsResolver;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.util.ArrayList;
import java.util.List;

/** Discovers a cluster's client endpoints from DNS SRV records. */
public final class SrvDiscovery {
    private SrvDiscovery() {}

    /**
     * Looks up the endpoints of a domain. Host names keep their trailing dot.
     *
     * @param serviceName selects one of several clusters in the domain; may be empty
     * @param allowInsecure whether to accept endpoints without TLS; otherwise they are reported and
     *     skipped
     * @return the endpoints; empty if all were skipped
     * @throws ExitException with code 1 if the domain has no matching records
     */
    public static List<String> discoverEndpoints(
            String domain, String serviceName, boolean allowInsecure, Terminal terminal) {
        List<String> endpoints = new ArrayList<>();
        for (String endpoint : lookUpEndpoints(domain, serviceName)) {
            if (allowInsecure || !endpoint.startsWith("http://")) {
                endpoints.add(endpoint);
            } else {
                terminal.printlnErr(
                        "ignoring discovered insecure endpoint " + GoFormat.quote(endpoint));
            }
        }
        return endpoints;
    }

    private static List<String> lookUpEndpoints(String domain, String serviceName) {
        try {
            return DnsResolver.SYSTEM.lookupServices("etcd-client", serviceName, domain).stream()
                    .map(service ->
                            service.scheme() + "://" + service.host() + ":" + service.port())
                    .toList();
        } catch (DnsException e) {
            throw new ExitException(
                    ExitException.ERROR, Latin1Strings.encodeUtf8(String.valueOf(e.getMessage())));
        }
    }
}
