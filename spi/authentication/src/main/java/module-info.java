import org.jspecify.annotations.NullMarked;

/** The authentication SPI: plugins that map credentials to a user and roles. */
@NullMarked
module io.quorate.spi.authentication {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.plugin;

    exports io.quorate.spi.authentication;
}
