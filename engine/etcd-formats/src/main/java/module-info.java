/** Snapshot files in the format of bbolt: written from a state, checked, read, and restored. */
module io.quorate.engine.formats {
    requires io.quorate.api.proto;
    requires io.quorate.api.common;
    requires transitive io.quorate.engine.v2store;
    requires io.quorate.spi.storage;
    requires transitive io.quorate.engine.state;

    exports io.quorate.engine.formats.bbolt;
    exports io.quorate.engine.formats.datadir;
}
