import org.jspecify.annotations.NullMarked;

/** The technology compatibility kit (TCK) for service plugins. */
@NullMarked
module io.quorate.spi.service.tck {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.service;
    requires transitive org.junit.jupiter.api;

    exports io.quorate.spi.service.tck;
}
