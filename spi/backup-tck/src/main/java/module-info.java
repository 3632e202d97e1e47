import org.jspecify.annotations.NullMarked;

/** The technology compatibility kit (TCK) for backup stores. */
@NullMarked
module io.quorate.spi.backup.tck {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.backup;
    requires transitive org.junit.jupiter.api;

    exports io.quorate.spi.backup.tck;
}
