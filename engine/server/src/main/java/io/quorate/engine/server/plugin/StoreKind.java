package io.quorate.engine.server.plugin;

import io.quorate.api.common.ConfigException;
import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Settings;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Map;

/**
 * A kind of store whose plugin is selected by the scheme of {@code --NAME-url}, and configured with
 * {@code --NAME-setting}.
 *
 * @param fileExample a typical {@code file:} URL, for messages
 */
record StoreKind(String name, String fileExample) {
    /** The {@code open} method of a provider. */
    interface Opener<P, S> {
        S open(P provider, URI url, Settings settings);
    }

    /** Validates a URL. An invalid one may have credentials, so no message quotes it. */
    URI parseUrl(String text) {
        String examples = fileExample + " or s3://BUCKET/PREFIX";
        URI url;
        try {
            url = new URI(text);
        } catch (URISyntaxException e) {
            throw new ConfigException(
                    "the %s URL is malformed (%s); write it like %s, and percent-encode special characters"
                            .formatted(name, e.getReason(), examples));
        }
        if (url.getScheme() == null || url.isOpaque()) {
            throw new ConfigException(
                    "the %s URL must start with a scheme and ://, like %s"
                            .formatted(name, examples));
        }
        // A password with a slash in it moves the @ into the path.
        boolean hasUserInfo = url.getRawAuthority() != null && text.contains("@");
        if (hasUserInfo || url.getRawQuery() != null || url.getRawFragment() != null) {
            throw new ConfigException(
                    "the %s URL must not contain credentials, a query or a fragment; configure the store with --%1$s-setting"
                            .formatted(name));
        }
        return url;
    }

    /** Opens a store with the provider for a URL. The settings are by scheme and key. */
    <P extends Plugin, S> S open(
            PluginRegistry registry,
            PluginCatalog<P> providers,
            String url,
            Map<String, Map<String, String>> settings,
            Opener<P, S> opener) {
        URI parsed = parseUrl(url);
        String scheme = parsed.getScheme().toLowerCase(Locale.ROOT);
        P provider = find(providers, scheme);
        for (String other : settings.keySet()) {
            if (!other.equals(scheme)) {
                throw new ConfigException(
                        "--%s-setting configures \"%s\", but the %1$s URL selects \"%s\"; write --%1$s-setting=%3$s.KEY=VALUE"
                                .formatted(name, other, scheme));
            }
        }
        var values =
                registry.settings(
                        name + " store", provider, settings.getOrDefault(scheme, Map.of()));
        return PluginCalls.configure(name, provider, () -> opener.open(provider, parsed, values));
    }

    private static <P extends Plugin> P find(PluginCatalog<P> providers, String scheme) {
        try {
            return providers.find(scheme);
        } catch (ConfigException e) {
            if (!scheme.equals("s3")) throw e;
            throw new ConfigException(
                    "s3:// URLs need the plugin \"s3\", which is not installed; install it with etcd plugins install (see docs/operations/s3.md), or add the dependency io.quorate:quorate-backends-backup-s3",
                    e);
        }
    }
}
