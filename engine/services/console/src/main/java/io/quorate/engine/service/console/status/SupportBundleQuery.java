package io.quorate.engine.service.console.status;

import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.service.extension.ServerInfo;

import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects diagnostic information for a support case. Requires the root role. The result contains
 * no keys, values, passwords or tokens.
 */
public record SupportBundleQuery(
        ServerInfo serverInfo,
        ClusterStatusCollector cluster,
        MetricsQuery metrics,
        InstantSource clock)
        implements QueryHandler {
    public record Report(
            String time,
            Map<String, String> versions,
            List<ServerInfo.Plugin> plugins,
            Map<String, String> settings,
            ClusterStatusCollector.Report cluster,
            List<String> metrics) {}

    @Override
    public Report execute(QueryContext context) {
        context.user().requireRoot();
        return new Report(
                clock.instant().toString(),
                versions(),
                serverInfo.plugins(),
                new TreeMap<>(serverInfo.changedFlags()),
                cluster.collect(),
                metrics.allSamples());
    }

    private static Map<String, String> versions() {
        Runtime runtime = Runtime.getRuntime();
        Map<String, String> versions = new LinkedHashMap<>();
        versions.put("Quorate", ServerVersion.release());
        versions.put("etcd API", ServerVersion.ETCD);
        versions.put("Java", Runtime.version() + ", " + System.getProperty("java.vendor"));
        versions.put("System", System.getProperty("os.name") + " " + System.getProperty("os.arch"));
        versions.put("Processors", Integer.toString(runtime.availableProcessors()));
        versions.put("Max heap", (runtime.maxMemory() >> 20) + " MiB");
        return versions;
    }
}
