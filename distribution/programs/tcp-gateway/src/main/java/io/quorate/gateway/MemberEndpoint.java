package io.quorate.gateway;

import io.quorate.api.common.GoUrl;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;

import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * A member to which connections can be forwarded, with the fields of an SRV record.
 *
 * @param priority 0 to 65535; the lowest available priority is used
 * @param weight 0 to 65535; the relative share among endpoints of the same priority
 * @param host a host name or an IP address, without brackets
 * @param port 0 to 65535
 */
record MemberEndpoint(int priority, int weight, String host, int port) {
    private static final int MAX_PORT = 65_535;

    /**
     * Parses {@code host:port}, or a URL with a scheme, a port and an optional path.
     *
     * @throws IllegalArgumentException if the endpoint is malformed
     */
    static MemberEndpoint parse(String endpoint) {
        try {
            GoUrl url = GoUrl.parseEndpoint(endpoint);
            boolean wellFormed =
                    (url.path().isEmpty() || !url.scheme().isEmpty())
                            && url.splitsIntoHostAndPort();
            if (wellFormed
                    && url.port().matches("\\d{1,5}")
                    && Integer.parseInt(url.port()) <= MAX_PORT) {
                return new MemberEndpoint(0, 0, url.host(), Integer.parseInt(url.port()));
            }
        } catch (InvalidValueException e) {
            // Reported below with etcd's message.
        }
        throw new IllegalArgumentException("error parsing endpoint \"" + endpoint + "\"");
    }

    InetSocketAddress socketAddress(InetAddress address) {
        return new InetSocketAddress(address, port);
    }

    /** Returns {@code host:port} as Go formats it. */
    @Override
    public String toString() {
        return MemberUrl.hostPort(host, port);
    }
}
