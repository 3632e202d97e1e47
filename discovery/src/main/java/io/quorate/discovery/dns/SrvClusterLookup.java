package io.quorate.discovery.dns;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.dns.DnsException;
import io.quorate.api.dns.DnsResolver;
import io.quorate.api.dns.SrvRecord;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.InitialCluster;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Builds the initial cluster from SRV records. The records carry no member names, so members are
 * numbered in the order of their URLs. All members therefore derive the same names, regardless of
 * the order of the DNS response.
 */
final class SrvClusterLookup {
    private static final System.Logger LOG = LogFields.logger("io.quorate.discovery.dns");
    private static final String SERVICE = "etcd-server";

    private final DnsResolver resolver;
    private final String domain;
    private final String clusterName;

    /**
     * Creates a lookup.
     *
     * @param clusterName the suffix that distinguishes several clusters in one domain; may be empty
     */
    SrvClusterLookup(DnsResolver resolver, String domain, String clusterName) {
        this.resolver = resolver;
        this.domain = domain;
        this.clusterName = clusterName;
    }

    /**
     * Returns all members in the records, even those whose hosts do not resolve yet. If the local
     * member left any of them out, it would form a different cluster than its peers.
     *
     * @throws DnsException if the records cannot be read, or the local member cannot be identified
     *     yet
     */
    InitialCluster resolve(DiscoveryEnv env) throws DnsException {
        SortedMap<String, SrvRecord> recordsByUrl = new TreeMap<>();
        for (SrvRecord target : resolver.lookupAllServices(SERVICE, clusterName, domain)) {
            recordsByUrl.put(url(target), target);
        }
        SortedMap<String, List<String>> members = new TreeMap<>();
        String localUrl = findLocalUrl(env, recordsByUrl);
        String localName = "";
        for (String url : recordsByUrl.keySet()) {
            String name = String.valueOf(members.size());
            if (url.equals(localUrl)) localName = name;
            members.put(name, List.of(url));
            LOG.log(INFO, "got bootstrap from DNS for etcd-server", Map.of("node", url));
        }
        return new InitialCluster(members, env.token(), localName);
    }

    private static String url(SrvRecord target) {
        return target.scheme() + "://" + target.hostName() + ":" + target.port();
    }

    /** Returns the URL in the records that refers to the local member. */
    private String findLocalUrl(DiscoveryEnv env, SortedMap<String, SrvRecord> recordsByUrl)
            throws DnsException {
        String advertisedPeerUrl = env.peerUrls().getFirst();
        if (recordsByUrl.containsKey(advertisedPeerUrl)) return advertisedPeerUrl;
        MemberUrl advertisedUrl = MemberUrl.parse(advertisedPeerUrl);
        Set<InetAddress> localAddresses = resolveAddresses(advertisedUrl.asciiHost());
        List<String> matchingUrls = new ArrayList<>();
        DnsException lookupFailure = null;
        for (Map.Entry<String, SrvRecord> entry : recordsByUrl.entrySet()) {
            SrvRecord target = entry.getValue();
            if (target.port() != advertisedUrl.port()) continue;
            try {
                boolean isLocal =
                        resolveAddresses(target.hostName()).stream()
                                .anyMatch(localAddresses::contains);
                if (isLocal) matchingUrls.add(entry.getKey());
            } catch (DnsException e) {
                lookupFailure = e;
            }
        }
        if (matchingUrls.size() == 1) {
            return requireSameScheme(advertisedUrl, matchingUrls.getFirst());
        }
        if (matchingUrls.isEmpty() && lookupFailure != null) throw lookupFailure;
        throw new DiscoveryException(
                matchingUrls.isEmpty()
                        ? "cannot find local etcd member \"%s\" in SRV records; none of %s resolves to %s"
                                .formatted(env.name(), recordsByUrl.keySet(), advertisedPeerUrl)
                        : "the SRV records %s all resolve to %s; keep only one of them"
                                .formatted(matchingUrls, advertisedPeerUrl));
    }

    private Set<InetAddress> resolveAddresses(String host) throws DnsException {
        return new HashSet<>(resolver.lookupAddresses(host));
    }

    private String requireSameScheme(MemberUrl advertisedUrl, String matchedUrl) {
        if (matchedUrl.startsWith(advertisedUrl.scheme() + "://")) return matchedUrl;
        throw new DiscoveryException(
                "bootstrap at %s from DNS for %s has scheme mismatch with expected peer %s"
                        .formatted(matchedUrl, domain, advertisedUrl));
    }
}
