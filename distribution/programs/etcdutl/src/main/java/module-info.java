import org.jspecify.annotations.NullMarked;

/** {@code bin/etcdutl}, the offline tool for snapshots and data directories. */
@NullMarked
module io.quorate.etcdutl {
    requires static transitive org.jspecify;
    requires io.quorate.cli;
    requires io.quorate.engine.formats;
    requires io.quorate.engine.server;
}
