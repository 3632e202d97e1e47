import org.jspecify.annotations.NullMarked;

/** The discovery SPI: cluster bootstrap and automatic membership. */
@NullMarked
module io.quorate.spi.discovery {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.plugin;

    exports io.quorate.spi.discovery;
}
