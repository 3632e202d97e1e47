import org.jspecify.annotations.NullMarked;

/** Runs a server or a cluster inside the calling JVM, and injects it into JUnit tests. */
@NullMarked
module io.quorate.embedded {
    requires static transitive org.jspecify;
    // The JDK modules that the server's libraries use in their own class loader.
    requires java.se;
    requires jdk.management;
    requires jdk.net;
    requires jdk.unsupported;
    // These are nested in the jar, and are dependencies only while this module is being built.
    requires static io.quorate.backend.file;
    requires static io.quorate.backend.memory;
    requires static io.quorate.discovery;
    requires static io.quorate.server;
    requires static io.quorate.transport.tcp;
    // Only for EmbeddedExtension, whose users require JUnit themselves.
    requires static org.junit.jupiter.api;

    exports io.quorate.embedded;
    exports io.quorate.embedded.junit;
}
