package io.quorate.engine.server.plugin;

import static io.quorate.engine.node.settings.WitnessSettings.WITNESS_SETTING;
import static io.quorate.engine.node.settings.WitnessSettings.WITNESS_URL;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStoreProvider;

import java.util.Map;
import java.util.Optional;

/** Opens the plugin that {@code --witness-url} selects. */
public final class WitnessPlugins {
    private static final StoreKind WITNESS =
            new StoreKind("witness", "--witness-url=file:///mnt/share/witness");

    private WitnessPlugins() {}

    /**
     * Opens the store without accessing it. The caller must close it.
     *
     * @return empty if no witness is configured
     * @throws ConfigException if the URL or a setting is invalid, or the plugin is missing or
     *     faulty
     */
    public static Optional<WitnessStore> open(ServerConfig config, PluginRegistry registry) {
        return Optional.of(config.get(WITNESS_URL))
                .filter(url -> !url.isEmpty())
                .map(url -> openStore(registry, url, config.get(WITNESS_SETTING).byPlugin()));
    }

    static WitnessStore openStore(
            PluginRegistry registry, String url, Map<String, Map<String, String>> settings) {
        return WITNESS.open(registry.witnessStores(), url, settings, WitnessStoreProvider::open);
    }
}
