import org.jspecify.annotations.NullMarked;

/** The backup SPI: object stores that hold continuous backups. */
@NullMarked
module io.quorate.spi.backup {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.plugin;

    exports io.quorate.spi.backup;
}
