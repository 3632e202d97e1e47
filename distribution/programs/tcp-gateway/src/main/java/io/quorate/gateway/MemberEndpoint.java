package io.quorate.gateway;

import io.quorate.api.common.GoUrl;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;

import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * A member that connections can be forwarded to.
 *
 * @param priority 0 to 65535; the lowest is used as long as it works
 * @param weight 0 to 65535; how much a member gets among those of its priority
 * @param host a name or an address, without brackets
 * @param port 0 to 65535
 */
record MemberEndpoint(int priority, int weight, String host, int port) {
    private static final int MAX_PORT = 65_535;

    /**
     * From {@code host:port}, also with a scheme before it and a path behind (GT-02).
     *
     * @throws IllegalArgumentException for anything else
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

    /** {@code host:port}, as Go prints it. */
    @Override
    public String toString() {
        return MemberUrl.hostPort(host, port);
    }
}
