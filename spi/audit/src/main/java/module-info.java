/** The audit SPI: who is told which calls clients make. */
module io.quorate.spi.audit {
    requires transitive io.quorate.spi.plugin;

    exports io.quorate.spi.audit;
}
