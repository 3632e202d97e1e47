import org.jspecify.annotations.NullMarked;

/** Runs a server or a cluster inside the calling JVM. */
@NullMarked
module io.quorate.embedded {
    requires static transitive org.jspecify;
    requires io.quorate.engine.server;
    // Plugins are loaded as services; requiring them makes build tools put them on the module path.
    requires io.quorate.backend.file;
    requires io.quorate.backend.memory;
    requires io.quorate.discovery.fixed;
    requires io.quorate.transport.tcp;

    exports io.quorate.embedded;
}
