package io.quorate.plugin.oidc;

import io.quorate.spi.authentication.AuthenticationProvider;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.plugin.Settings;

/** The {@code oidc} plugin. Its settings are in docs/operations/external-authentication.md. */
public final class OidcAuthenticationProvider implements AuthenticationProvider {
    @Override
    public String name() {
        return "oidc";
    }

    @Override
    public String description() {
        return "verifies OpenID Connect tokens, and maps their groups to roles";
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
        OidcSettings.read(settings);
    }

    @Override
    public Authenticator open(Settings settings) {
        return new OidcAuthenticator(OidcSettings.read(settings), System::nanoTime);
    }
}
