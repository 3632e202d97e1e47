/** etcd's v2 API over HTTP. */
@SuppressWarnings("module") // The digit is the API's, not the module's.
module io.quorate.engine.v2 {
    requires transitive io.quorate.api.grpc;
    requires transitive io.quorate.engine.calls;
    requires transitive io.quorate.engine.front;
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.api.rest;
    requires io.quorate.api.text;

    exports io.quorate.engine.v2;

    provides io.quorate.engine.front.FrontEnd with
            io.quorate.engine.v2.V2FrontEnd;

    // Jersey makes the resources, and calls them.
    opens io.quorate.engine.v2 to
            org.glassfish.hk2.api,
            org.glassfish.hk2.locator,
            org.glassfish.hk2.utilities,
            org.glassfish.jersey.core.common,
            org.glassfish.jersey.core.server,
            org.glassfish.jersey.inject.hk2;
}
