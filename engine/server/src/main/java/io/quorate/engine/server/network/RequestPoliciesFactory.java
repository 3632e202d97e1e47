package io.quorate.engine.server.network;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.config.ServerConfig.Audit;
import io.quorate.engine.server.plugin.PluginCalls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.FileAuditListener;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditProvider;
import io.quorate.spi.plugin.Settings;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.LinkedHashMap;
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
            ServerConfig config,
            PluginRegistry plugins,
            MemoryBudget memory,
            MetricRegistry metrics) {
        ServerConfig.Policies policies = config.policies();
        Map<String, AuditListener> listeners = new LinkedHashMap<>();
        Audit audit = policies.audit();
        // Open the plugin first, so that its errors are reported before a file is created.
        audit.plugin().ifPresent(name -> listeners.put(name, openPlugin(name, audit, plugins)));
        audit.file().ifPresent(file -> listeners.put("file", openFile(file, audit)));
        return new RequestPolicies(
                listeners.isEmpty()
                        ? Optional.empty()
                        : Optional.of(
                                new AuditTrail(
                                        audit.auditAll(),
                                        listeners,
                                        memory.auxiliaryBytes(),
                                        metrics)),
                policies.limits().isEmpty()
                        ? Optional.empty()
                        : Optional.of(new RequestLimiter(policies.limits(), metrics)));
    }

    private static AuditListener openPlugin(String name, Audit audit, PluginRegistry plugins) {
        AuditProvider provider = plugins.audit(name);
        Settings settings = new Settings("audit " + name, audit.settings());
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

    private static AuditListener openFile(Path path, Audit audit) {
        try {
            return new FileAuditListener(path, audit.rotation(), InstantSource.system());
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
