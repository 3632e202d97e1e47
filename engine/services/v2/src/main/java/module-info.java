import org.jspecify.annotations.NullMarked;

/** The etcd v2 API over HTTP. */
@SuppressWarnings("module") // The digit is the API version, not a module version.
@NullMarked
module io.quorate.engine.service.v2 {
    requires static transitive org.jspecify;
    requires io.quorate.api.net;
    requires io.quorate.engine.service;
    requires io.quorate.engine.node;
    requires io.quorate.api.common;
    requires jakarta.inject;
    requires jakarta.ws.rs;
    requires org.glassfish.jersey.core.common;
    requires org.glassfish.jersey.core.server;
    requires org.glassfish.jersey.inject.hk2;

    // Jersey instantiates and calls the resources and filters by reflection.
    opens io.quorate.api.jersey to
            org.glassfish.hk2.api,
            org.glassfish.hk2.locator,
            org.glassfish.hk2.utilities,
            org.glassfish.jersey.core.common,
            org.glassfish.jersey.core.server,
            org.glassfish.jersey.inject.hk2;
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
