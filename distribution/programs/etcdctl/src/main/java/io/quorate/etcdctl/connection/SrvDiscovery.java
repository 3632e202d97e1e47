package io.quorate.etcdctl.connection;

import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.GoFormat;
import io.quorate.api.dns.DnsException;
import io.quorate.api.dns.DnsResolver;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.util.ArrayList;
import java.util.List;

/** Where a cluster serves its clients, as SRV records of its domain tell it (CT-12). */
public final class SrvDiscovery {
    private SrvDiscovery() {}

    /**
     * Asks DNS; the dot at the end of hosts stays.
     *
     * @param name of one cluster among several of the domain; may be empty
     * @param insecure whether those without TLS count; otherwise the user is told of them
     * @return none when there are insecure ones only
     * @throws ExitException with code 1 where DNS names none at all
     */
    public static List<String> endpoints(
            String domain, String name, boolean insecure, Terminal terminal) {
        List<String> endpoints = new ArrayList<>();
        for (String endpoint : lookUp(domain, name)) {
            if (insecure || !endpoint.startsWith("http://")) {
                endpoints.add(endpoint);
            } else {
                terminal.printlnErr(
                        "ignoring discovered insecure endpoint " + GoFormat.quote(endpoint));
            }
        }
        return endpoints;
    }

    private static List<String> lookUp(String domain, String name) {
        try {
            return DnsResolver.SYSTEM.lookupServices("etcd-client", name, domain).stream()
                    .map(service ->
                            service.scheme() + "://" + service.host() + ":" + service.port())
                    .toList();
        } catch (DnsException e) {
            throw new ExitException(ExitException.ERROR, ByteStrings.encodeUtf8(e.getMessage()));
        }
    }
}
