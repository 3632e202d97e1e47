/** Passwords of users, and tokens that stand for a user who has shown one. */
module io.quorate.engine.auth {
    requires transitive io.quorate.engine.state;
    requires io.quorate.api.common;
    requires io.quorate.api.tls;
    requires spring.security.crypto;
    requires com.nimbusds.jose.jwt;

    exports io.quorate.engine.auth;
}
