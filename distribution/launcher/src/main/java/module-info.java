/** {@code bin/etcd}: flags, environment and YAML become a configuration. */
module io.quorate.launcher {
    requires ch.qos.logback.classic;
    requires ch.qos.logback.core;
    requires io.quorate.api.client;
    requires io.quorate.api.text;
    requires io.quorate.cli;
    requires io.quorate.engine.server;
    requires io.quorate.plugins;
    requires io.quorate.proxy;
    requires java.logging;
    requires jul.to.slf4j;
    requires org.slf4j;
    requires org.snakeyaml.engine;

    // The log manager instantiates our configuration class by name.
    exports io.quorate.launcher to
            java.logging;

    provides ch.qos.logback.classic.spi.Configurator with
            io.quorate.launcher.LogbackConfigurator;
    provides System.LoggerFinder with
            io.quorate.launcher.JsonLoggerFinder;
}
