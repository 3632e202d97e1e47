package io.quorate.engine.server.network;

import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG_CALLS;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG_ROTATION_CONFIG_JSON;
import static io.quorate.engine.settings.PolicySettings.AUDIT_PLUGIN;
import static io.quorate.engine.settings.PolicySettings.AUDIT_SETTING;

import io.quorate.api.common.ConfigException;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginCalls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.FileAuditListener;
import io.quorate.engine.service.policy.RequestLimit;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditProvider;
import io.quorate.spi.plugin.Settings;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Opens the audit listeners and creates the rate limiter. Runs before any other resource of the
 * member is opened.
 */
public final class RequestPoliciesFactory {
    private RequestPoliciesFactory() {}

    /**
     * Creates the request policies.
     *
     * @throws ConfigException if the audit log is not writable, or if the audit plugin is missing
     *     or fails to open
     */
    public static RequestPolicies open(
            ServerConfig config, PluginRegistry plugins, long memoryBytes, MetricRegistry metrics) {
        List<RequestLimit> limits = config.requestLimits();
        Map<String, AuditListener> listeners = new LinkedHashMap<>();

        // Open the plugin first, so that its errors are reported before a file is created.
        String plugin = config.get(AUDIT_PLUGIN);
        if (!plugin.isEmpty()) listeners.put(plugin, openPlugin(plugin, config, plugins));
        try {
            config.get(AUDIT_LOG).ifPresent(file -> listeners.put("file", openFile(file, config)));
        } catch (ConfigException e) {
            listeners.values().forEach(AuditListener::close);
            throw e;
        }
        return new RequestPolicies(
                listeners.isEmpty()
                        ? Optional.empty()
                        : Optional.of(
                                new AuditTrail(
                                        config.get(AUDIT_LOG_CALLS).equals("all"),
                                        listeners,
                                        memoryBytes,
                                        metrics)),
                limits.isEmpty()
                        ? Optional.empty()
                        : Optional.of(new RequestLimiter(limits, metrics)));
    }

    private static AuditListener openPlugin(
            String name, ServerConfig config, PluginRegistry plugins) {
        AuditProvider provider = plugins.audit(name);
        Settings settings = plugins.settings("audit", provider, config.get(AUDIT_SETTING).of(name));
        return PluginCalls.run(
                "audit",
                provider,
                "open its listener",
                () -> {
                    AuditListener listener = provider.open(settings);
                    settings.rejectUnknown();
                    return listener;
                });
    }

    private static AuditListener openFile(Path path, ServerConfig config) {
        try {
            return new FileAuditListener(
                    path, config.get(AUDIT_LOG_ROTATION_CONFIG_JSON), InstantSource.system());
        } catch (IOException e) {
            throw new ConfigException(
                    "cannot write the audit log "
                            + path
                            + " ("
                            + e
                            + "); set --audit-log to a file that the server can write",
                    e);
        }
    }
}
