package io.quorate.api.dns;

import java.util.Comparator;

/**
 * A DNS SRV record (RFC 2782).
 *
 * @param secure whether the service uses TLS
 * @param priority 0 to 65535; lower values are preferred
 * @param weight 0 to 65535; the relative share of load among records of equal priority
 * @param host the target as returned by DNS, with its trailing dot
 * @param port 0 to 65535
 */
public record SrvRecord(boolean secure, int priority, int weight, String host, int port) {
    /** Orders by ascending priority value, then by descending weight. */
    static final Comparator<SrvRecord> PREFERENCE_ORDER =
            Comparator.comparingInt(SrvRecord::priority)
                    .thenComparing(SrvRecord::weight, Comparator.reverseOrder())
                    .thenComparing(SrvRecord::host)
                    .thenComparing(SrvRecord::port);

    /** Returns the target without its trailing dot, as it appears in URLs and certificates. */
    public String hostName() {
        return host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    }

    /** Returns {@code https} or {@code http}. */
    public String scheme() {
        return secure ? "https" : "http";
    }
}
