package io.quorate.engine.service.console.status;

import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.support.ProcessReport;
import io.quorate.engine.service.support.ServerInfo;
import io.quorate.engine.service.support.SupportCollector;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The queries of the Support screen, which need the root role. */
public record SupportQueries(ServerInfo serverInfo, SupportCollector collector) {
    /** What the screen shows about this member. */
    public record Overview(
            Map<String, String> versions,
            List<ServerInfo.Plugin> plugins,
            Map<String, String> settings) {}

    public Overview overview(QueryContext context) {
        context.user().requireRoot();
        return new Overview(
                ProcessReport.versions(),
                serverInfo.plugins(),
                new TreeMap<>(serverInfo.changedFlags()));
    }

    /** Returns the support archive of the cluster. */
    public byte[] archive(QueryContext context) {
        context.user().requireRoot();
        return collector.archive();
    }
}
