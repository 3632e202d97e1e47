import org.jspecify.annotations.NullMarked;

/** The admission, audit, authentication, backup, cryptography and witness SPIs. */
@NullMarked
module io.quorate.spi.extension {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.plugin;
    // For discovery plugins that were built when this module contained their SPI.
    requires transitive io.quorate.spi.discovery;

    exports io.quorate.spi.admission;
    exports io.quorate.spi.audit;
    exports io.quorate.spi.authentication;
    exports io.quorate.spi.backup;
    exports io.quorate.spi.crypto;
    exports io.quorate.spi.witness;
}
