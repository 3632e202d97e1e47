package io.quorate.discovery.auto;

import io.quorate.api.common.MemberUrl;
import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.MembershipSource;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Takes the members from the addresses of one DNS name: the IPv4 addresses if it has any, and
 * otherwise the IPv6 addresses. An answer counts only if it has exactly the desired size, so that
 * an incomplete one neither forms a cluster nor removes a member.
 */
final class DnsSource implements MembershipSource {
    /** Looks up the addresses of a host. */
    interface Resolver {
        List<InetAddress> resolve(String host) throws UnknownHostException;
    }

    private final MemberUrl url;
    private final List<String> advertisedUrls;
    private final Supplier<DesiredState> state;
    private final ReplicaPattern replicas;
    private final Resolver resolver;

    /** Throws {@link IllegalArgumentException} if the URL is invalid. */
    DnsSource(
            String url,
            List<String> advertisedUrls,
            Supplier<DesiredState> state,
            ReplicaPattern replicas,
            Resolver resolver) {
        this.url = PatternSource.parsePeerUrl(url);
        this.advertisedUrls = advertisedUrls;
        this.state = state;
        this.replicas = replicas;
        this.resolver = resolver;
    }

    @Override
    public String localPeerUrl() {
        List<InetAddress> addresses = resolve();
        List<String> own = urlsOf(addresses.stream()).filter(advertisedUrls::contains).toList();
        if (own.isEmpty()) own = urlsOf(addresses.stream().filter(DnsSource::isLocal)).toList();
        if (own.size() == 1) return own.getFirst();
        throw new DiscoveryException(
                "%d of the addresses of %s belong to this host; add one to DNS, or select one of %s with --initial-advertise-peer-urls"
                        .formatted(own.size(), url.host(), urlsOf(addresses.stream()).toList()));
    }

    @Override
    public String localReplicaUrl() {
        return replicas.localUrl();
    }

    @Override
    public DesiredMembership desired() {
        DesiredState desired = state.get();
        List<String> peerUrls = urlsOf(resolve().stream()).toList();
        if (peerUrls.size() == desired.size()) return desired.with(peerUrls, replicas.urls());
        throw new DiscoveryException(
                "the desired size is %d, but %s has %d addresses; change one of them"
                        .formatted(desired.size(), url.host(), peerUrls.size()));
    }

    private List<InetAddress> resolve() {
        try {
            List<InetAddress> all = resolver.resolve(url.host());
            List<InetAddress> ipv4 = all.stream().filter(Inet4Address.class::isInstance).toList();
            return ipv4.isEmpty() ? all : ipv4;
        } catch (UnknownHostException e) {
            throw new DiscoveryException("cannot resolve " + url.host() + "; check DNS", e);
        }
    }

    private Stream<String> urlsOf(Stream<InetAddress> addresses) {
        return addresses
                .map(address -> MemberUrl.of(url.scheme(), address.getHostAddress(), url.port()))
                .map(MemberUrl::text)
                .distinct()
                .sorted();
    }

    private static boolean isLocal(InetAddress address) {
        try {
            return NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            throw new DiscoveryException("cannot list the network interfaces: " + e, e);
        }
    }
}
