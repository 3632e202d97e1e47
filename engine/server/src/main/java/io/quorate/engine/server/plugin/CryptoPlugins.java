package io.quorate.engine.server.plugin;

import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.tls.TlsProvider;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.crypto.CryptoProvider;
import io.quorate.spi.loader.LinkageErrors;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Provider;
import java.security.Security;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;

import javax.net.ssl.SSLContext;

/**
 * Installs and reports the cryptography plugin (ADR 53). Security providers are JVM-wide, so only
 * programs install one, before they start other work.
 */
public final class CryptoPlugins {
    /** The value of {@code --crypto-plugin} that selects no plugin. */
    public static final String JDK = "jdk";

    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private static final List<String> REPLACED_PROVIDERS =
            List.of("SunRsaSign", "SunEC", "SunJCE", "SunJSSE");

    private static volatile Selection selection = new Selection(JDK, List.of(), false);

    private record Selection(String plugin, List<Provider> providers, boolean exclusive) {}

    private CryptoPlugins() {}

    /**
     * Gives the providers of a plugin precedence. Does nothing for {@link #JDK}.
     *
     * @throws ConfigException if the plugin is not installed, or cannot load
     */
    public static void install(String name, Optional<Path> pluginsDir) {
        if (name.equals(JDK)) return;
        CryptoProvider plugin = PluginRegistry.load(pluginsDir).cryptography().find(name);
        try {
            selection = new Selection(name, register(plugin), plugin.isExclusive());
        } catch (GeneralSecurityException | RuntimeException | Error e) {
            throw new ConfigException(
                    "the cryptography plugin \"%s\" cannot load: %s; see docs/operations/cryptography.md"
                            .formatted(name, LinkageErrors.describe(e)),
                    e);
        }
        LOG.log(
                INFO,
                "using cryptography plugin",
                LogFields.of("name", name, "providers", selection.providers.toString()));
    }

    private static List<Provider> register(CryptoProvider plugin) throws GeneralSecurityException {
        List<Provider> providers = List.copyOf(plugin.createProviders());
        if (providers.isEmpty()) throw new GeneralSecurityException("it has no provider");
        for (Provider provider : providers.reversed()) {
            Security.removeProvider(provider.getName());
            Security.insertProviderAt(provider, 1);
        }
        if (plugin.isExclusive()) REPLACED_PROVIDERS.forEach(Security::removeProvider);
        // An agent may have created the default context.
        SSLContext.setDefault(SSLContext.getInstance("Default"));
        System.setProperty(
                TlsProvider.CONNECTION_BYTES_PROPERTY, Integer.toString(plugin.connectionBytes()));
        return providers;
    }

    /** Publishes a member's providers, and warns about the cryptography that bypasses them. */
    public static void report(ServerConfig config, boolean usesTls, MetricRegistry metrics) {
        Set<Provider> providers = Collections.newSetFromMap(new IdentityHashMap<>());
        providers.addAll(selection.providers);
        if (usesTls) providers.add(TlsProvider.current());
        for (Provider provider : providers) {
            metrics.gauge(
                            "quorate_crypto_provider_info",
                            "The TLS provider, and the other providers of the cryptography plugin.",
                            "plugin",
                            selection.plugin,
                            "provider",
                            provider.getName(),
                            "version",
                            provider.getVersionStr())
                    .set(1);
        }
        if (!selection.exclusive) return;
        // A client can add a user with a password at any time.
        List<String> uses = new ArrayList<>(List.of("bcrypt for the passwords of users"));
        if (config.get(STORAGE_DECORATOR).equals("encryption")) {
            uses.add("key derivation and nonce construction for encryption at rest");
        }
        if (TlsProvider.usesToken()) uses.add("signatures in a PKCS #11 token");
        LOG.log(
                WARNING,
                "some cryptography is outside the providers of the plugin; see docs/operations/cryptography.md#fips-mode",
                LogFields.of("uses", uses));
    }
}
