package io.quorate.engine.server.plugin;

import static io.quorate.engine.settings.PluginSettings.ADMISSION_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.ADMISSION_SETTING;
import static io.quorate.engine.settings.PluginSettings.ADMISSION_TIMEOUT;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.admission.AdmissionChain;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.AdmissionProvider;
import io.quorate.spi.plugin.Settings;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/** Opens the admission plugins that a configuration selects. */
public final class AdmissionChainFactory {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private AdmissionChainFactory() {}

    /**
     * Opens the plugins.
     *
     * @return empty if none is selected
     * @throws ConfigException if a plugin is missing or fails to open, or if the transport admits
     *     etcd members
     */
    public static Optional<AdmissionChain> open(
            ServerConfig config, PluginRegistry registry, MetricRegistry metrics) {
        List<String> names = config.get(ADMISSION_PLUGIN);
        if (names.isEmpty()) return Optional.empty();
        checkTransport(config, registry);
        SequencedMap<String, AdmissionController> controllers = new LinkedHashMap<>();
        try {
            for (String name : names) {
                AdmissionProvider provider = registry.admission(name);
                Map<String, String> values = config.get(ADMISSION_SETTING).of(name);
                Settings settings = registry.settings("admission", provider, values);
                PluginCalls.open(
                        "admission",
                        provider,
                        "open its controller",
                        settings,
                        provider::open,
                        controllers);
            }
        } catch (RuntimeException e) {
            new AdmissionChain(controllers, config.get(ADMISSION_TIMEOUT), metrics).close();
            throw e;
        }
        LOG.log(
                System.Logger.Level.INFO,
                "enabled admission plugins",
                LogFields.of("plugins", names));
        return Optional.of(new AdmissionChain(controllers, config.get(ADMISSION_TIMEOUT), metrics));
    }

    /** Throws {@link ConfigException} if there are such plugins, and etcd members are admitted. */
    public static void checkTransport(ServerConfig config, PluginRegistry registry) {
        if (config.get(ADMISSION_PLUGIN).isEmpty()) return;
        String transport = config.get(TRANSPORT);
        if (registry.transport(transport).supportsEtcdPeers()) {
            throw new ConfigException(
                    "--admission-plugin cannot be used with --transport=%s, because etcd members would accept any write; replace all etcd members and change the transport first"
                            .formatted(transport));
        }
    }
}
