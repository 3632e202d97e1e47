/** Types shared by all Quorate plugins. */
module io.quorate.spi.plugin {
    requires static transitive org.jspecify;

    exports io.quorate.spi.plugin;
}
