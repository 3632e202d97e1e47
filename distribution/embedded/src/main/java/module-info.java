/** A server, or a cluster, inside of a JVM. */
module io.quorate.embedded {
    requires io.quorate.engine.server;
    // The plugins are found as services; naming them makes build tools put them on the module path.
    requires io.quorate.backend.file;
    requires io.quorate.backend.memory;
    requires io.quorate.discovery.fixed;
    requires io.quorate.transport.tcp;

    exports io.quorate.embedded;
}
