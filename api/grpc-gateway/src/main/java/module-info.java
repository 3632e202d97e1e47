/** The JSON form of the v3 API, on any HTTP connection. */
module io.quorate.api.gateway {
    requires transitive io.quorate.api.http;
    requires io.quorate.api.json;
    requires io.quorate.api.proto;
    requires io.quorate.api.common;

    exports io.quorate.api.gateway;
}
