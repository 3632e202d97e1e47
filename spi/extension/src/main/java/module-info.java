import org.jspecify.annotations.NullMarked;

/** The admission SPI: plugins that accept or reject writes before they are proposed. */
@NullMarked
module io.quorate.spi.admission {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.plugin;

    exports io.quorate.spi.admission;
}
