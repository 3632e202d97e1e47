import org.jspecify.annotations.NullMarked;

/** The audit SPI: plugins that receive records of client requests. */
@NullMarked
module io.quorate.spi.audit {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.plugin;

    exports io.quorate.spi.audit;
}
