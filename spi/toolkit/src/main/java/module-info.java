import org.jspecify.annotations.NullMarked;

/** Optional building blocks for storage plugins. */
@NullMarked
module io.quorate.spi.toolkit {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.storage;

    exports io.quorate.spi.toolkit;
}
