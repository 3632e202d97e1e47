package io.quorate.api.common;

import java.net.IDN;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;

/** Resolves the hosts of URLs and endpoints as Go's dialer does. Thread-safe. */
public final class HostLookup {
    private HostLookup() {}

    /**
     * Returns all addresses of a host, to be tried in order. May block on DNS. Call this method for
     * each connection, because DNS records may change.
     *
     * @param host a name or an IP address without brackets; empty for the loopback address
     * @return at least one address
     * @throws UnknownHostException with the message {@code lookup HOST: no such host}
     */
    public static List<InetAddress> addresses(String host) throws UnknownHostException {
        // Names are converted to lower case because the JDK's resolver for -Djdk.net.hosts.file is
        // case-sensitive. IPv6 literals are left unchanged, because the case of a zone is
        // significant.
        String name = host.indexOf(':') >= 0 ? host : toAscii(host).toLowerCase(Locale.ROOT);
        try {
            return List.of(InetAddress.getAllByName(name));
        } catch (UnknownHostException e) {
            // Retries without the trailing dot: Go finds "a.example." in /etc/hosts, but the C
            // library does not.
            if (name.matches(".*[^.]\\.")) return addresses(name.substring(0, name.length() - 1));
            var failure = new UnknownHostException("lookup " + host + ": no such host");
            failure.initCause(e);
            throw failure;
        }
    }

    /** Converts an internationalized name to Punycode; returns other hosts as is. */
    public static String toAscii(String host) {
        if (host.chars().allMatch(c -> c < 0x80) || host.indexOf(':') >= 0) return host;
        try {
            return IDN.toASCII(host, IDN.ALLOW_UNASSIGNED);
        } catch (IllegalArgumentException e) {
            // The name is invalid, so it is returned percent-encoded and a later lookup fails.
            return GoUrl.encodeHost(host);
        }
    }
}
