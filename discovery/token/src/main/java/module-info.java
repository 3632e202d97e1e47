/** Founders that meet at a token in a running cluster. */
module io.quorate.discovery.token {
    requires io.quorate.api.client;
    requires io.quorate.api.http.client;
    requires io.quorate.api.common;
    requires io.quorate.spi.discovery;

    provides io.quorate.spi.discovery.DiscoveryProvider with
            io.quorate.discovery.token.TokenDiscoveryProvider,
            io.quorate.discovery.token.UrlDiscoveryProvider;
}
