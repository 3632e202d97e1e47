package io.quorate.engine.server.plugin;

import static io.quorate.engine.settings.WitnessSettings.WITNESS_SETTING;
import static io.quorate.engine.settings.WitnessSettings.WITNESS_URL;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStoreProvider;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Opens the plugin that {@code --witness-url} selects. */
public final class WitnessPlugins {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final StoreKind WITNESS =
            new StoreKind("witness", "--witness-url=file:///mnt/share/witness");

    private WitnessPlugins() {}

    /**
     * Opens the store without accessing it. The caller must close it.
     *
     * @param dataDirs the directories of the member, which must not contain the witness
     * @return empty if no witness is configured
     * @throws ConfigException if the URL or a setting is invalid, the URL is in the data directory,
     *     or the plugin is missing or faulty
     */
    public static Optional<WitnessStore> open(
            ServerConfig config, List<Path> dataDirs, PluginRegistry registry) {
        return Optional.of(config.get(WITNESS_URL))
                .filter(url -> !url.isEmpty())
                .map(url ->
                        openStore(registry, url, config.get(WITNESS_SETTING).byPlugin(), dataDirs));
    }

    static WitnessStore openStore(
            PluginRegistry registry,
            String url,
            Map<String, Map<String, String>> settings,
            List<Path> dataDirs) {
        StoreLocation.requireOutside("witness", WITNESS.parseUrl(url), dataDirs);
        LOG.log(WARNING, "using an experimental feature", LogFields.of("feature", "witness"));
        return WITNESS.open(
                registry, registry.witnessStores(), url, settings, WitnessStoreProvider::open);
    }
}
