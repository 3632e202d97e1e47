import org.jspecify.annotations.NullMarked;

/** Types shared by all Quorate plugins. */
@NullMarked
module io.quorate.spi.plugin {
    requires static transitive org.jspecify;

    exports io.quorate.spi.plugin;
}
