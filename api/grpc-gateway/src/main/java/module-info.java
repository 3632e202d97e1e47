import org.jspecify.annotations.NullMarked;

/** JSON gateway for the v3 API, independent of the HTTP version. */
@NullMarked
module io.quorate.api.gateway {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.http;
    requires io.quorate.api.json;
    requires io.quorate.api.proto;
    requires transitive io.quorate.api.common;

    exports io.quorate.api.gateway;
}
