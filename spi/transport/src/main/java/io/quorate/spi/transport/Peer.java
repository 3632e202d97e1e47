package io.quorate.spi.transport;

import java.util.List;

/**
 * A cluster member and the URLs at which other members reach it. Immutable.
 *
 * @param memberId the unsigned member ID; never 0
 * @param urls the peer URLs as stored in the member list, to be tried in order. The schemes {@code
 *     https} and {@code unixs} require TLS. The syntax is that of Go's {@code net/url}; {@link
 *     java.net.URI} finds no host in {@code http://stack_etcd1:2380}. The list may be empty or
 *     contain invalid URLs. A transport skips those, and treats a peer without a usable URL as
 *     unreachable
 */
public record Peer(long memberId, List<String> urls) {
    public Peer {
        urls = List.copyOf(urls);
    }
}
