import org.jspecify.annotations.NullMarked;

/** The technology compatibility kit (TCK) for admission plugins. */
@NullMarked
module io.quorate.spi.admission.tck {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.admission;
    requires transitive org.junit.jupiter.api;

    exports io.quorate.spi.admission.tck;
}
