/** What holds for the calls of clients, whatever API they come by: the audit log, and limits. */
module io.quorate.engine.service {
    requires transitive io.quorate.api.http;
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.api.metrics;
    requires transitive io.quorate.spi.audit;
    requires transitive io.quorate.api.common;
    requires io.quorate.api.tls;

    exports io.quorate.engine.service.policy;
    exports io.quorate.engine.service.extension;
}
