/** The registry where members of new clusters meet. */
module io.quorate.engine.service.discovery {
    requires transitive io.quorate.api.http.server;
    requires io.helidon.http;
    requires io.quorate.api.common;

    exports io.quorate.engine.service.discovery;
}
