/** Founders as the SRV records of a domain name them. */
module io.quorate.discovery.dns {
    requires io.quorate.api.dns;
    requires io.quorate.api.common;
    requires io.quorate.spi.discovery;

    provides io.quorate.spi.discovery.DiscoveryProvider with
            io.quorate.discovery.dns.DnsDiscoveryProvider;
}
