/** Plain HTTP: /version, /health, /metrics, and what members ask each other. */
module io.quorate.engine.service.http {
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.api.http.server;
    requires transitive io.quorate.api.metrics;
    requires io.helidon.http;
    requires io.quorate.api.common;
    requires java.management;
    requires jdk.management;

    exports io.quorate.engine.service.http;
}
