package io.quorate.setup;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.HostLookup;
import io.quorate.api.common.IpLiteral;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Product;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Where a member listens.
 *
 * @param host the name or address by which others reach it
 * @param listenHost the local address that it binds
 */
record HostAddress(String host, String listenHost, int clientPort, int peerPort) {
    static final int CLIENT_PORT = Product.CURRENT.clientPort();
    static final int PEER_PORT = Product.CURRENT.peerPort();

    /**
     * Returns the address that the operator has named.
     *
     * @throws ConfigException if it does not belong to this host
     */
    static HostAddress of(String text, int clientPort, int peerPort) throws IOException {
        String host = text.replaceAll("^\\[(.*)]$", "$1");
        if (IpLiteral.parse(host).isEmpty() && !host.matches("[\\w.-]+")) {
            throw new ConfigException(
                    "invalid --address \"%s\"; give a host name or an IP address, and any ports with --client-port and --peer-port"
                            .formatted(text));
        }
        for (InetAddress address : resolve(host)) {
            // Debian resolves a host's own name to a loopback address, unlike its peers.
            boolean isAlias =
                    address.isLoopbackAddress()
                            && IpLiteral.parse(host).isEmpty()
                            && !host.equals("localhost");
            if (isAlias) return new HostAddress(host, "0.0.0.0", clientPort, peerPort);
            if (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null) {
                return new HostAddress(host, text(address), clientPort, peerPort);
            }
        }
        throw new ConfigException(
                "%s is not an address of this host, which has: %s"
                        .formatted(host, list(localAddresses())));
    }

    /**
     * Returns this host's only IPv4 address or, if it has none, its only IPv6 address.
     *
     * @throws ConfigException with the candidates, if there is no such address
     */
    static String only() throws IOException {
        return only(localAddresses());
    }

    static String only(List<InetAddress> addresses) {
        List<InetAddress> ipv4 = addresses.stream().filter(Inet4Address.class::isInstance).toList();
        List<InetAddress> preferred = ipv4.isEmpty() ? addresses : ipv4;
        if (preferred.size() == 1) return text(preferred.getFirst());
        throw new ConfigException(
                "pass --address with the address at which the other hosts reach this one; the candidates are: "
                        + list(addresses));
    }

    /** Returns the address from which this host reaches a peer. Sends nothing. */
    static String facing(MemberUrl peer) throws IOException {
        try (var socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(resolve(peer.host()).getFirst(), peer.port()));
            return text(socket.getLocalAddress());
        }
    }

    private static List<InetAddress> resolve(String host) {
        try {
            return HostLookup.addresses(host);
        } catch (UnknownHostException e) {
            throw new ConfigException(
                    "cannot resolve the host name \"%s\"; check its spelling, or give an IP address"
                            .formatted(host),
                    e);
        }
    }

    private static List<InetAddress> localAddresses() throws SocketException {
        List<InetAddress> addresses = new ArrayList<>();
        for (NetworkInterface device : NetworkInterface.networkInterfaces().toList()) {
            // A bridge without containers has no carrier, and so is not up.
            if (device.isUp()) addresses.addAll(device.inetAddresses().toList());
        }
        addresses.removeIf(address -> address.isLoopbackAddress() || address.isLinkLocalAddress());
        return addresses;
    }

    private static String list(List<InetAddress> addresses) {
        return Stream.concat(addresses.stream().map(HostAddress::text), Stream.of("127.0.0.1"))
                .collect(Collectors.joining(", "));
    }

    private static String text(InetAddress address) {
        return IpLiteral.withoutZone(address.getHostAddress());
    }

    /** Returns a member name that is unique in a cluster, and the same after the loss of a disk. */
    String memberName() {
        return peerPort == PEER_PORT ? host : host + "-" + peerPort;
    }

    MemberUrl clientUrl() {
        return MemberUrl.of("https", host, clientPort);
    }

    MemberUrl peerUrl() {
        return MemberUrl.of("https", host, peerPort);
    }

    MemberUrl listenClientUrl() {
        return MemberUrl.of("https", listenHost, clientPort);
    }

    MemberUrl listenPeerUrl() {
        return MemberUrl.of("https", listenHost, peerPort);
    }
}
