import org.jspecify.annotations.NullMarked;

/** The technology compatibility kit (TCK) for authentication plugins. */
@NullMarked
module io.quorate.spi.authentication.tck {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.authentication;
    requires transitive org.junit.jupiter.api;

    exports io.quorate.spi.authentication.tck;
}
