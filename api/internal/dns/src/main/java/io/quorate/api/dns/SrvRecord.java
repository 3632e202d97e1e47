package io.quorate.api.dns;

import java.util.Comparator;

/**
 * Where a service runs, as an SRV record tells it (RFC 2782).
 *
 * @param secure whether it is to be called with TLS
 * @param priority 0 to 65535; the lowest comes first
 * @param weight 0 to 65535; how much a place shall get among those of its priority
 * @param host as DNS has it, with the dot at its end
 * @param port 0 to 65535
 */
public record SrvRecord(boolean secure, int priority, int weight, String host, int port) {
    /** The lowest priority comes first, of equal ones the greatest weight. */
    static final Comparator<SrvRecord> ORDER =
            Comparator.comparingInt(SrvRecord::priority)
                    .thenComparing(SrvRecord::weight, Comparator.reverseOrder())
                    .thenComparing(SrvRecord::host)
                    .thenComparing(SrvRecord::port);

    /**
     * From {@code priority weight port host.}.
     *
     * @throws DnsException if the record has another form
     */
    static SrvRecord parse(boolean secure, String record) throws DnsException {
        String[] fields = record.split(" ");
        if (!record.matches("(\\d{1,5} ){3}\\S.*") || Integer.parseInt(fields[2]) > 65_535) {
            throw new DnsException("malformed SRV record \"" + record + "\"", true);
        }
        return new SrvRecord(
                secure,
                Integer.parseInt(fields[0]),
                Integer.parseInt(fields[1]),
                fields[3],
                Integer.parseInt(fields[2]));
    }

    /** The host without the dot at its end, as URLs and certificates have it. */
    public String hostName() {
        return host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    }

    /** {@code https} or {@code http}. */
    public String scheme() {
        return secure ? "https" : "http";
    }
}
