import org.jspecify.annotations.NullMarked;

/** Java client for the etcd v3 API. */
@NullMarked
module io.quorate.api.client {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.proto;
    requires transitive io.quorate.api.net;
    requires io.quorate.api.common;

    exports io.quorate.api.client;
    exports io.quorate.api.client.connection;
}
