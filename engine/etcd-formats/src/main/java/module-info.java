import org.jspecify.annotations.NullMarked;

/** Readers and writers for etcd's file formats: bbolt snapshots, the WAL and v2 snapshots. */
@NullMarked
module io.quorate.engine.formats {
    requires static transitive org.jspecify;
    requires io.quorate.api.proto;
    requires io.quorate.api.common;
    requires transitive io.quorate.engine.state;
    requires io.quorate.spi.storage;

    exports io.quorate.engine.formats.bbolt;
    exports io.quorate.engine.formats.datadir;
}
