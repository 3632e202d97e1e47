/** The technology compatibility kit (TCK) for transport plugins. */
module io.quorate.spi.transport.tck {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.transport;
    requires transitive org.junit.jupiter.api;

    exports io.quorate.spi.transport.tck;
}
