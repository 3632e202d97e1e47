import org.jspecify.annotations.NullMarked;

/** Configures and runs a member, in an application or in {@code bin/etcd}. */
@NullMarked
@SuppressWarnings("module") // The target of the qualified exports is compiled later.
module io.quorate.server {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.client;
    requires io.quorate.cli;
    requires io.quorate.engine.server;
    requires org.snakeyaml.engine;

    exports io.quorate.server;
    exports io.quorate.server.config to
            io.quorate.etcd;
    exports io.quorate.server.internal to
            io.quorate.etcd;
}
