import org.jspecify.annotations.NullMarked;

/** The technology compatibility kit (TCK) for transport plugins. */
@NullMarked
module io.quorate.spi.transport.tck {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.transport;
    requires transitive org.junit.jupiter.api;

    exports io.quorate.spi.transport.tck;
}
