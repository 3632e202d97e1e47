import org.jspecify.annotations.NullMarked;

/** The transport SPI: plugins that carry messages and snapshots between cluster members. */
@NullMarked
module io.quorate.spi.transport {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.plugin;

    exports io.quorate.spi.transport;
}
