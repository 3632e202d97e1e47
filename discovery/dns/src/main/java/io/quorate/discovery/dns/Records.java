package io.quorate.discovery.dns;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.dns.DnsException;
import io.quorate.api.dns.Resolver;
import io.quorate.api.dns.Service;
import io.quorate.api.text.MemberUrl;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.Founders;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Members as SRV records name them. Records have no names of members, so these are numbered by
 * their URLs, which is the same for all who ask, in whatever order DNS answers.
 */
final class Records {
    private static final System.Logger LOG = System.getLogger("io.quorate.discovery.dns");
    private static final String SERVICE = "etcd-server";

    private final Resolver resolver;
    private final String domain;
    private final String cluster;

    /**
     * @param cluster name of one among several clusters of the domain; may be empty
     */
    Records(Resolver resolver, String domain, String cluster) {
        this.resolver = resolver;
        this.domain = domain;
        this.cluster = cluster;
    }

    /**
     * All that the records name, be their hosts known or not: a member that left one out would
     * found another cluster than the others.
     *
     * @throws DnsException when DNS cannot say who founds the cluster, or which of them asks
     */
    Founders founders(DiscoveryEnv env) throws DnsException {
        SortedMap<String, Service> byUrl = new TreeMap<>();
        for (Service target : targets()) byUrl.put(url(target), target);
        SortedMap<String, List<String>> members = new TreeMap<>();
        String self = self(env, byUrl);
        String selfNumber = "";
        for (String url : byUrl.keySet()) {
            String number = String.valueOf(members.size());
            if (url.equals(self)) selfNumber = number;
            members.put(number, List.of(url));
            LOG.log(INFO, "got bootstrap from DNS for etcd-server", Map.of("node", url));
        }
        return new Founders(members, env.token(), selfNumber);
    }

    /** Of both kinds; one that there is no record of may be missing. */
    private List<Service> targets() throws DnsException {
        List<Service> targets = new ArrayList<>();
        List<DnsException> unknown = new ArrayList<>();
        for (boolean secure : new boolean[] {true, false}) {
            try {
                targets.addAll(resolver.services(secure, SERVICE, cluster, domain));
            } catch (DnsException e) {
                if (e.isTemporary()) throw e;
                unknown.add(e);
            }
        }
        if (unknown.size() == 2) throw DnsException.both(unknown.getFirst(), unknown.getLast());
        return targets;
    }

    private static String url(Service target) {
        return target.scheme() + "://" + target.hostName() + ":" + target.port();
    }

    /** The URL in the records that leads to the member that asks (DN-04). */
    private String self(DiscoveryEnv env, SortedMap<String, Service> byUrl) throws DnsException {
        String advertised = env.peerUrls().getFirst();
        if (byUrl.containsKey(advertised)) return advertised;
        MemberUrl own = MemberUrl.parse(advertised);
        Set<InetAddress> addresses = addresses(own.asciiHost());
        List<String> same = new ArrayList<>();
        DnsException unknown = null;
        for (Map.Entry<String, Service> entry : byUrl.entrySet()) {
            Service target = entry.getValue();
            if (target.port() != own.port()) continue;
            try {
                boolean here = addresses(target.hostName()).stream().anyMatch(addresses::contains);
                if (here) same.add(entry.getKey());
            } catch (DnsException e) {
                unknown = e;
            }
        }
        if (same.size() == 1) return sameScheme(own, same.getFirst());
        if (same.isEmpty() && unknown != null) throw unknown;
        throw new DiscoveryException(
                same.isEmpty()
                        ? "cannot find local etcd member \"%s\" in SRV records; none of %s leads to %s"
                                .formatted(env.name(), byUrl.keySet(), advertised)
                        : "the SRV records %s all lead to %s; leave one of them"
                                .formatted(same, advertised));
    }

    private Set<InetAddress> addresses(String host) throws DnsException {
        return new HashSet<>(resolver.addresses(host));
    }

    private String sameScheme(MemberUrl own, String found) {
        if (found.startsWith(own.scheme() + "://")) return found;
        throw new DiscoveryException(
                "bootstrap at %s from DNS for %s has scheme mismatch with expected peer %s"
                        .formatted(found, domain, own));
    }
}
