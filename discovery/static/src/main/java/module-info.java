/** Discovery plugin that takes the initial cluster from the configuration. */
module io.quorate.discovery.fixed {
    requires static transitive org.jspecify;
    requires io.quorate.spi.discovery;

    provides io.quorate.spi.discovery.DiscoveryProvider with
            io.quorate.discovery.fixed.StaticDiscoveryProvider;
}
