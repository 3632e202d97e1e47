package io.quorate.engine.server.plugin;

import io.quorate.api.common.ConfigException;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStoreProvider;

import java.util.Map;

/** Opens the plugin that {@code --witness-url} selects. */
public final class WitnessPlugins {
    private static final StoreKind WITNESS =
            new StoreKind("witness", "--witness-url=file:///mnt/share/witness");

    private WitnessPlugins() {}

    /**
     * Opens a store without accessing it. The caller must close it. A URL that is accepted has no
     * credentials, so it can be logged.
     *
     * @param settings the values of {@code --witness-setting}, by scheme and key
     * @throws ConfigException if the URL or a setting is invalid, or the plugin is missing or
     *     faulty
     */
    public static WitnessStore openStore(
            PluginRegistry registry, String url, Map<String, Map<String, String>> settings) {
        return WITNESS.open(registry.witnessStores(), url, settings, WitnessStoreProvider::open);
    }
}
