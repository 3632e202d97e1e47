import org.jspecify.annotations.NullMarked;

/** The JSON mappings of the v3 API, and the gRPC gateway that serves them. */
@NullMarked
module io.quorate.api.json {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.proto;
    requires transitive io.quorate.api.common;
    requires transitive io.quorate.api.net;

    exports io.quorate.api.json;
    exports io.quorate.api.gateway;
}
