import org.jspecify.annotations.NullMarked;

/**
 * The built-in discovery plugins: static configuration, DNS SRV records, the v3 (token) and v2
 * (URL) discovery protocols, and automatic membership.
 */
@NullMarked
module io.quorate.discovery {
    requires static transitive org.jspecify;
    requires io.quorate.spi.discovery;
    requires io.quorate.api.common;
    requires io.quorate.api.dns;
    requires io.quorate.api.client;
    requires io.quorate.api.net;

    provides io.quorate.spi.discovery.DiscoveryProvider with
            io.quorate.discovery.fixed.StaticDiscoveryProvider,
            io.quorate.discovery.dns.DnsDiscoveryProvider,
            io.quorate.discovery.token.TokenDiscoveryProvider,
            io.quorate.discovery.token.UrlDiscoveryProvider,
            io.quorate.discovery.auto.AutoDiscoveryProvider;
}
