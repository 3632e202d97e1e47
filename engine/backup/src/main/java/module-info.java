import org.jspecify.annotations.NullMarked;

/** Continuous backup: the object format, the uploader and point-in-time restore. */
@NullMarked
module io.quorate.engine.backup {
    requires static transitive org.jspecify;
    requires transitive io.quorate.engine.node;
    requires io.quorate.spi.toolkit;
    requires transitive io.quorate.spi.extension;
    // Added by engine/optional/compression.
    requires static org.lz4.java;

    exports io.quorate.engine.backup.capture;
    exports io.quorate.engine.backup.catalog;
    exports io.quorate.engine.backup.format;
    exports io.quorate.engine.backup.restore;
}
