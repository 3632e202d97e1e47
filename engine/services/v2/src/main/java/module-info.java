import org.jspecify.annotations.NullMarked;

/** The etcd v2 API over HTTP. */
@SuppressWarnings("module") // The digit is the API version, not a module version.
@NullMarked
module io.quorate.engine.service.v2 {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.net;
    requires transitive io.quorate.engine.service;
    requires transitive io.quorate.engine.node;
    requires io.quorate.api.common;
    requires transitive jakarta.inject;
    requires transitive jakarta.ws.rs;
    requires org.glassfish.jersey.core.common;
    requires org.glassfish.jersey.core.server;
    requires org.glassfish.jersey.inject.hk2;

    exports io.quorate.api.jersey;
    exports io.quorate.engine.service.v2;

    // Jersey instantiates and calls the resources and filters by reflection.
    opens io.quorate.engine.service.v2 to
            org.glassfish.hk2.api,
            org.glassfish.hk2.locator,
            org.glassfish.hk2.utilities,
            org.glassfish.jersey.core.common,
            org.glassfish.jersey.core.server,
            org.glassfish.jersey.inject.hk2;
    opens io.quorate.engine.service.v2.auth to
            org.glassfish.hk2.api,
            org.glassfish.hk2.locator,
            org.glassfish.hk2.utilities,
            org.glassfish.jersey.core.common,
            org.glassfish.jersey.core.server,
            org.glassfish.jersey.inject.hk2;
    opens io.quorate.engine.service.v2.cluster to
            org.glassfish.hk2.api,
            org.glassfish.hk2.locator,
            org.glassfish.hk2.utilities,
            org.glassfish.jersey.core.common,
            org.glassfish.jersey.core.server,
            org.glassfish.jersey.inject.hk2;
    opens io.quorate.engine.service.v2.keys to
            org.glassfish.hk2.api,
            org.glassfish.hk2.locator,
            org.glassfish.hk2.utilities,
            org.glassfish.jersey.core.common,
            org.glassfish.jersey.core.server,
            org.glassfish.jersey.inject.hk2;
    opens io.quorate.engine.service.v2.protocol to
            org.glassfish.hk2.api,
            org.glassfish.hk2.locator,
            org.glassfish.hk2.utilities,
            org.glassfish.jersey.core.common,
            org.glassfish.jersey.core.server,
            org.glassfish.jersey.inject.hk2;

    provides io.quorate.engine.service.extension.HttpExtension with
            io.quorate.engine.service.v2.V2Extension;
}
