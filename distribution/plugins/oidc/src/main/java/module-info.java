import org.jspecify.annotations.NullMarked;

/** An optional authentication plugin that verifies the tokens of an OpenID Connect provider. */
@NullMarked
module io.quorate.plugin.oidc {
    requires static transitive org.jspecify;
    requires com.nimbusds.jose.jwt;
    requires io.quorate.spi.extension;

    provides io.quorate.spi.authentication.AuthenticationProvider with
            io.quorate.plugin.oidc.OidcAuthenticationProvider;
}
