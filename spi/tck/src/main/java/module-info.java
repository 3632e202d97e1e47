import org.jspecify.annotations.NullMarked;

/** The technology compatibility kit (TCK) that every storage plugin must pass. */
@NullMarked
module io.quorate.spi.storage.tck {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.storage;
    requires transitive org.junit.jupiter.api;
    requires transitive org.junit.jupiter.params;
    requires org.opentest4j;

    exports io.quorate.spi.storage.tck;
}
