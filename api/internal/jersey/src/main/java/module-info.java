import org.jspecify.annotations.NullMarked;

/** Runs Jakarta REST resources on the server's HTTP connections. */
@NullMarked
module io.quorate.api.jersey {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.http;
    requires transitive jakarta.inject;
    requires transitive jakarta.ws.rs;
    requires io.quorate.api.common;
    requires org.glassfish.jersey.core.common;
    requires org.glassfish.jersey.core.server;
    requires org.glassfish.jersey.inject.hk2;

    exports io.quorate.api.jersey;
}
