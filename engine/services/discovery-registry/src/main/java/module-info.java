import org.jspecify.annotations.NullMarked;

/** A discovery service compatible with {@code discovery.etcd.io}. */
@NullMarked
module io.quorate.engine.service.discovery {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.http.server;
    requires io.helidon.http;
    requires transitive io.quorate.api.common;

    exports io.quorate.engine.service.discovery;
}
