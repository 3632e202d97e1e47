import org.jspecify.annotations.NullMarked;

/** Discovery plugin that takes the initial cluster from the configuration. */
@NullMarked
module io.quorate.discovery.fixed {
    requires static transitive org.jspecify;
    requires io.quorate.spi.discovery;

    provides io.quorate.spi.discovery.DiscoveryProvider with
            io.quorate.discovery.fixed.StaticDiscoveryProvider;
}
