package io.quorate.plugin.ldap;

import io.quorate.spi.authentication.AuthenticationProvider;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.plugin.Settings;

/** The {@code ldap} plugin. Its settings are in docs/operations/external-authentication.md. */
public final class LdapAuthenticationProvider implements AuthenticationProvider {
    @Override
    public String name() {
        return "ldap";
    }

    @Override
    public String description() {
        return "verifies passwords with an LDAP directory, and maps its groups to roles";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public void checkSettings(Settings settings) {
        LdapSettings.read(settings);
    }

    @Override
    public Authenticator open(Settings settings) {
        return new LdapAuthenticator(LdapSettings.read(settings), System::nanoTime);
    }
}
