import org.jspecify.annotations.NullMarked;

/** The discovery SPI: plugins that resolve the initial membership of a new cluster. */
@NullMarked
module io.quorate.spi.discovery {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.plugin;

    exports io.quorate.spi.discovery;
}
