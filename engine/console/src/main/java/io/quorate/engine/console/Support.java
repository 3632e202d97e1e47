package io.quorate.engine.console;

import io.quorate.engine.front.Installation;
import io.quorate.engine.node.Version;

import java.lang.module.ModuleDescriptor;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** What a support case needs, for root. It has no keys, values, passwords or tokens. */
record Support(
        Installation installation, ClusterPicture cluster, MetricTexts metrics, InstantSource clock)
        implements Question {
    record Report(
            String time,
            Map<String, String> versions,
            List<Installation.Plugin> plugins,
            Map<String, String> settings,
            ClusterPicture.Picture cluster,
            List<String> metrics) {}

    @Override
    public Report answer(Inquiry inquiry) {
        inquiry.viewer().requireRoot();
        return new Report(
                clock.instant().toString(),
                versions(),
                installation.plugins(),
                new TreeMap<>(installation.changedFlags()),
                cluster.take(),
                metrics.all());
    }

    private static Map<String, String> versions() {
        Runtime runtime = Runtime.getRuntime();
        Map<String, String> versions = new LinkedHashMap<>();
        versions.put(
                "Quorate",
                Optional.ofNullable(Support.class.getModule().getDescriptor())
                        .flatMap(ModuleDescriptor::rawVersion)
                        .orElse("unknown"));
        versions.put("etcd API", Version.ETCD);
        versions.put("Java", Runtime.version() + ", " + System.getProperty("java.vendor"));
        versions.put("System", System.getProperty("os.name") + " " + System.getProperty("os.arch"));
        versions.put("Processors", Integer.toString(runtime.availableProcessors()));
        versions.put("Heap at most", (runtime.maxMemory() >> 20) + " MiB");
        return versions;
    }
}
