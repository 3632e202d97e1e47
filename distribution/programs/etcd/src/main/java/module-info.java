import org.jspecify.annotations.NullMarked;

/**
 * {@code bin/etcd}, which configures and runs the server and manages its plugins, and {@code
 * bin/etcdutl}, the offline tool for snapshots and data directories.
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
    requires java.logging;
    requires jul.to.slf4j;
    requires org.slf4j;
    requires io.quorate.server;
    requires io.quorate.engine.formats;
    requires java.net.http;
    requires jdk.management;
    // Plugins see only the boot layer, and the service host is not in it.
    requires io.quorate.spi.service;

    // The log manager instantiates our configuration class by name.
    exports io.quorate.etcd.logging to
            java.logging;

    uses io.quorate.cli.ProxyProvider;

    provides ch.qos.logback.classic.spi.Configurator with
            io.quorate.etcd.logging.LogbackConfigurator;
    provides System.LoggerFinder with
            io.quorate.etcd.logging.JsonLoggerFinder;
}
