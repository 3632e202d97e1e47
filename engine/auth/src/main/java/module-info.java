import org.jspecify.annotations.NullMarked;

/** Password hashing, authentication tokens and calls to authentication plugins. */
@NullMarked
module io.quorate.engine.auth {
    requires static transitive org.jspecify;
    requires transitive io.quorate.engine.state;
    requires transitive io.quorate.spi.authentication;
    requires io.quorate.api.common;
    requires io.quorate.api.tls;
    requires spring.security.crypto;
    requires com.nimbusds.jose.jwt;

    exports io.quorate.engine.auth;
}
