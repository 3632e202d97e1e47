package io.quorate.spi.transport;

import java.util.List;

/**
 * A member as its peers reach it.
 *
 * @param memberId unsigned, not 0
 * @param urls as stored in the member list, to be tried in turn. The schemes {@code https} and
 *     {@code unixs} ask for TLS. They follow Go's {@code net/url}: {@link java.net.URI} finds no
 *     host in {@code http://stack_etcd1:2380}. The list may be empty or contain invalid URLs. A
 *     transport skips those, and treats a peer without a usable URL as unreachable
 */
public record Peer(long memberId, List<String> urls) {
    public Peer {
        urls = List.copyOf(urls);
    }
}
