import org.jspecify.annotations.NullMarked;

/** Discovery plugins for etcd's v3 (token) and v2 (URL) discovery protocols. */
@NullMarked
module io.quorate.discovery.token {
    requires static transitive org.jspecify;
    requires io.quorate.api.client;
    requires io.quorate.api.http.client;
    requires io.quorate.api.common;
    requires io.quorate.spi.discovery;

    provides io.quorate.spi.discovery.DiscoveryProvider with
            io.quorate.discovery.token.TokenDiscoveryProvider,
            io.quorate.discovery.token.UrlDiscoveryProvider;
}
