/** etcd's v2 API over HTTP. */
@SuppressWarnings("module") // The digit is the API's, not the module's.
module io.quorate.engine.service.v2 {
    requires transitive io.quorate.api.http;
    requires transitive io.quorate.engine.service;
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.api.jersey;
    requires io.quorate.api.common;

    exports io.quorate.engine.service.v2;
    exports io.quorate.engine.service.v2.auth;
    exports io.quorate.engine.service.v2.cluster;
    exports io.quorate.engine.service.v2.keys;
    exports io.quorate.engine.service.v2.protocol;

    provides io.quorate.engine.service.extension.HttpExtension with
            io.quorate.engine.service.v2.V2Extension;

    // Jersey makes the resources, and calls them.
    opens io.quorate.engine.service.v2 to
            org.glassfish.hk2.api,
            org.glassfish.hk2.locator,
            org.glassfish.hk2.utilities,
            org.glassfish.jersey.core.common,
            org.glassfish.jersey.core.server,
            org.glassfish.jersey.inject.hk2;
}
