import org.jspecify.annotations.NullMarked;

/**
 * {@code bin/etcd}: builds the server configuration from flags, environment variables and YAML, and
 * runs the server.
 */
@NullMarked
module io.quorate.etcd {
    requires static transitive org.jspecify;
    requires ch.qos.logback.classic;
    requires ch.qos.logback.core;
    requires io.quorate.api.client;
    requires io.quorate.api.common;
    requires io.quorate.cli;
    requires io.quorate.engine.server;
    requires io.quorate.plugins;
    requires io.quorate.proxy;
    requires java.logging;
    requires jul.to.slf4j;
    requires org.slf4j;
    requires org.snakeyaml.engine;

    // The log manager instantiates our configuration class by name.
    exports io.quorate.etcd.logging to
            java.logging;

    provides ch.qos.logback.classic.spi.Configurator with
            io.quorate.etcd.logging.LogbackConfigurator;
    provides System.LoggerFinder with
            io.quorate.etcd.logging.JsonLoggerFinder;
}
