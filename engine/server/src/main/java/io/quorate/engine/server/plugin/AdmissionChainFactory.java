package io.quorate.engine.server.plugin;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.LogFields;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.admission.AdmissionChain;
import io.quorate.engine.server.config.Admission;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.AdmissionProvider;
import io.quorate.spi.plugin.Settings;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/** Opens the admission plugins that a configuration selects. */
public final class AdmissionChainFactory {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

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
        Admission admission = config.policies().admission();
        if (admission.plugins().isEmpty()) return Optional.empty();
        String transport = config.cluster().transport();
        if (registry.transport(transport).supportsEtcdPeers()) {
            throw new ConfigException(
                    "--admission-plugin cannot be used with --transport=%s, because etcd members would accept any write; replace all etcd members and change the transport first"
                            .formatted(transport));
        }
        SequencedMap<String, AdmissionController> controllers = new LinkedHashMap<>();
        try {
            for (String name : admission.plugins()) {
                Map<String, String> values = admission.settings().getOrDefault(name, Map.of());
                open(registry.admission(name), values, controllers);
            }
        } catch (RuntimeException e) {
            new AdmissionChain(controllers, admission.timeout(), metrics).close();
            throw e;
        }
        LOG.log(
                System.Logger.Level.INFO,
                "enabled admission plugins",
                LogFields.of("plugins", admission.plugins()));
        return Optional.of(new AdmissionChain(controllers, admission.timeout(), metrics));
    }

    /** Opens a plugin, and adds it to a map before the remaining checks so that it gets closed. */
    private static void open(
            AdmissionProvider provider,
            Map<String, String> values,
            Map<String, AdmissionController> opened) {
        var settings = new Settings("admission " + provider.name(), values);
        PluginCalls.run(
                "admission",
                provider,
                "open its controller",
                () -> {
                    AdmissionController controller =
                            requireNonNull(provider.open(settings), "it returned null");
                    opened.put(provider.name(), controller);
                    settings.rejectUnknown();
                    return controller;
                });
    }
}
