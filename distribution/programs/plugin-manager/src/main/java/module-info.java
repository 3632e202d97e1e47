import org.jspecify.annotations.NullMarked;

/** {@code etcd plugins}: lists, installs, verifies and removes plugins. */
@NullMarked
module io.quorate.plugins {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    requires transitive io.quorate.cli;
    requires io.quorate.engine.server;
    requires java.net.http;

    exports io.quorate.plugins;
}
