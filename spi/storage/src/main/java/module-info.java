import org.jspecify.annotations.NullMarked;

/** The storage SPI: a Raft log and a state store, which can be provided by different plugins. */
@NullMarked
module io.quorate.spi.storage {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.plugin;

    exports io.quorate.spi.storage;
}
