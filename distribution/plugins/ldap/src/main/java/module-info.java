import org.jspecify.annotations.NullMarked;

/** An optional authentication plugin that verifies passwords with an LDAP directory. */
@NullMarked
module io.quorate.plugin.ldap {
    requires static transitive org.jspecify;
    requires unboundid.ldapsdk;
    requires io.quorate.api.common;
    requires io.quorate.spi.extension;
    // For the LDAP SDK, which as an automatic module declares no dependencies.
    requires java.logging;
    requires java.security.sasl;

    provides io.quorate.spi.authentication.AuthenticationProvider with
            io.quorate.plugin.ldap.LdapAuthenticationProvider;
}
