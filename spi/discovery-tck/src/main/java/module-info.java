import org.jspecify.annotations.NullMarked;

/** The technology compatibility kit (TCK) for discovery plugins. */
@NullMarked
module io.quorate.spi.discovery.tck {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.discovery;
    requires transitive org.junit.jupiter.api;
    requires java.logging;

    exports io.quorate.spi.discovery.tck;
}
