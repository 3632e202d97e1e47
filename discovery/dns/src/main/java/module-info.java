import org.jspecify.annotations.NullMarked;

/** Discovery plugin that resolves the initial cluster from DNS SRV records. */
@NullMarked
module io.quorate.discovery.dns {
    requires static transitive org.jspecify;
    requires io.quorate.api.dns;
    requires io.quorate.api.common;
    requires io.quorate.spi.discovery;

    provides io.quorate.spi.discovery.DiscoveryProvider with
            io.quorate.discovery.dns.DnsDiscoveryProvider;
}
