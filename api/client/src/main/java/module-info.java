import org.jspecify.annotations.NullMarked;

/** Java client for the etcd v3 API. */
@NullMarked
@SuppressWarnings("module") // The targets of the qualified exports are compiled later.
module io.quorate.api.client {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.proto;
    requires io.quorate.api.common;
    requires io.quorate.api.net;

    exports io.quorate.api.client;
    exports io.quorate.api.client.connection;
    exports io.quorate.api.client.internal to
            io.quorate.discovery,
            io.quorate.etcdctl,
            io.quorate.proxy,
            io.quorate.server;
    exports io.quorate.api.client.rpc to
            io.quorate.discovery,
            io.quorate.etcdctl,
            io.quorate.proxy,
            io.quorate.server;
}
