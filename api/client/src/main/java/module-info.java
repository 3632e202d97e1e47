/** Java client of the v3 API. */
module io.quorate.api.client {
    requires transitive io.quorate.api.proto;
    requires transitive io.quorate.api.http;
    requires io.quorate.api.common;
    requires io.quorate.api.tls;

    exports io.quorate.api.client;
    exports io.quorate.api.client.connection;
}
