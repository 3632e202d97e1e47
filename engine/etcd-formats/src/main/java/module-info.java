import org.jspecify.annotations.NullMarked;

/** Writes, validates, reads and restores snapshot files in the bbolt format. */
@NullMarked
module io.quorate.engine.formats {
    requires static transitive org.jspecify;
    requires io.quorate.api.proto;
    requires io.quorate.api.common;
    requires transitive io.quorate.engine.v2store;
    requires io.quorate.spi.storage;
    requires transitive io.quorate.engine.state;

    exports io.quorate.engine.formats.bbolt;
    exports io.quorate.engine.formats.datadir;
}
