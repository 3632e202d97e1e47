import org.jspecify.annotations.NullMarked;

/** Spring Boot starter for a remote client or an embedded member. */
@NullMarked
open module io.quorate.spring {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.client;
    requires spring.beans;
    requires spring.boot;
    requires spring.boot.autoconfigure;
    requires spring.context;
    requires spring.core;
    requires static io.quorate.server;
    requires static micrometer.core;
    requires static transitive net.javacrumbs.shedlock.core;
    requires static spring.boot.health;
    requires static transitive spring.integration.core;
    requires static spring.tx;

    exports io.quorate.spring;
}
