package io.quorate.api.tls;

import io.quorate.api.common.MemberUrl;

import java.util.List;

/**
 * How a member dials an {@code http} peer URL. A cluster that moves to a shared secret keeps the
 * URLs in its member list (ADR 56).
 */
public enum PeerRouting {
    /** Without TLS. */
    BY_SCHEME,
    /** Without TLS, or with TLS if that fails, because the peer may already require it. */
    PLAINTEXT_OR_TLS,
    /** Only with TLS. */
    TLS_ONLY;

    /** Returns the one or two URLs to dial for a peer URL, in order of preference. */
    public List<MemberUrl> routes(MemberUrl url) {
        if (this == BY_SCHEME || !url.scheme().equals("http")) return List.of(url);
        MemberUrl secure = MemberUrl.of("https", url.host(), url.port());
        return this == TLS_ONLY ? List.of(secure) : List.of(url, secure);
    }
}
