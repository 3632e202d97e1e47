package io.quorate.engine.service.support;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.node.peer.UnsupportedRequestException;
import io.quorate.engine.service.support.MemberReport.Part;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Writes the support archive of a cluster, from this member's report and those that the others send
 * over their peer URLs. It needs no quorum. Its callers must require the root role. Thread-safe.
 *
 * <p>A peer port may admit anyone. A member therefore sends its report only after it has called the
 * requesting member back, and that member has confirmed the request's random ticket.
 */
public final class SupportCollector {
    static final String REPORT_PATH = "/members/support";
    static final String TICKET_PATH = "/members/support-ticket";

    /** Includes the peer's own wait for members that are down. */
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(15);

    private static final Duration TICKET_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_CONCURRENT_CALLS = 4;

    private final NodeApi node;
    private final MetricRegistry metrics;
    private final Supplier<ServerInfo> serverInfo;
    private final Consumer<MemberReport> configuration;
    private final Set<String> openTickets = ConcurrentHashMap.newKeySet();
    private final Semaphore calls = new Semaphore(MAX_CONCURRENT_CALLS);

    /**
     * Creates a collector.
     *
     * @param configuration adds the settings, the plugins, the disk and their warnings to a report
     */
    public SupportCollector(
            NodeApi node,
            MetricRegistry metrics,
            Supplier<ServerInfo> serverInfo,
            Consumer<MemberReport> configuration) {
        this.node = node;
        this.metrics = metrics;
        this.serverInfo = serverInfo;
        this.configuration = configuration;
    }

    /**
     * Returns the archive as a ZIP file. Blocks for up to about 20 seconds.
     *
     * @throws io.quorate.engine.state.model.EtcdException {@code TOO_MANY_REQUESTS}, if several
     *     others are being written
     */
    public byte[] archive() {
        var random = new byte[16];
        new SecureRandom().nextBytes(random);
        String ticket = HexFormat.of().formatHex(random);
        return limited(() -> {
            openTickets.add(ticket);
            try {
                return collect(ticket);
            } finally {
                openTickets.remove(ticket);
            }
        });
    }

    private byte[] limited(Supplier<byte[]> call) {
        if (!calls.tryAcquire()) throw EtcdError.TOO_MANY_REQUESTS.exception();
        try {
            return call.get();
        } finally {
            calls.release();
        }
    }

    private byte[] collect(String ticket) {
        long self = node.cluster().memberId();
        String path = REPORT_PATH + "?from=" + Long.toHexString(self) + "&ticket=" + ticket;
        List<Member> members =
                node.cluster().membership().members().stream()
                        .sorted(Comparator.comparing(Member::name))
                        .toList();
        // Members may share a host, so this one measures its CPU time before it asks the others.
        MemberReport own = localReport();
        Map<Long, CompletableFuture<byte[]>> responses = new LinkedHashMap<>();
        for (Member member : members) {
            if (member.id() == self) continue;
            responses.put(
                    member.id(), node.cluster().peerClient().fetch(member, path, REPORT_TIMEOUT));
        }
        var archive = new SupportArchive();
        for (Member member : members) {
            CompletableFuture<byte[]> response = responses.get(member.id());
            archive.add(
                    member.name().isEmpty() ? Long.toHexString(member.id()) : member.name(),
                    response == null ? own : reportOf(response));
        }
        return archive.toZip(Instant.now());
    }

    private static MemberReport reportOf(CompletableFuture<byte[]> response) {
        try {
            return MemberReport.unzip(response.join());
        } catch (CompletionException | IOException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            String problem =
                    cause instanceof UnsupportedRequestException
                            ? "This member sent no report, because it runs etcd or an earlier release."
                            : "This member is down or cut off, and sent no report (%s). Write an archive of its data directory on its host."
                                    .formatted(
                                            String.valueOf(cause.getMessage()).replace('\n', ' '));
            return new MemberReport().add(Part.WARNINGS, problem);
        }
    }

    boolean isOpenTicket(String ticket) {
        return openTickets.contains(ticket);
    }

    /**
     * Returns this member's report for another member.
     *
     * @throws CompletionException if that member does not confirm the ticket
     */
    byte[] reportFor(Member requester, String ticket) {
        return limited(() -> {
            String path = TICKET_PATH + "?ticket=" + ticket;
            node.cluster().peerClient().fetch(requester, path, TICKET_TIMEOUT).join();
            return MemberReport.zip(localReport().files(""));
        });
    }

    private MemberReport localReport() {
        var query = new MetricsQuery(metrics);
        ClusterStatusCollector.Report cluster =
                new ClusterStatusCollector(
                                node.cluster(),
                                node.maintenance(),
                                node.kv(),
                                serverInfo.get(),
                                query,
                                InstantSource.system())
                        .collect();
        int cpuPercent = ProcessReport.measureCpuShare();
        var report = new MemberReport();
        for (HealthWarning warning : cluster.warnings()) {
            // The rest of a remediation leads to a command or to a screen of the console.
            String advice = warning.remediation().replaceFirst("(?:^|(?<=\\.) )[^.]*:$", "");
            report.add(Part.WARNINGS, (warning.summary() + " " + advice).strip());
        }
        node.maintenance()
                .stallReason()
                .ifPresent(
                        reason -> report.add(Part.WARNINGS, "This member is stalled: " + reason));
        report.add(
                Part.WARNINGS,
                ArchiveWarnings.of(cluster.status(), cpuPercent, query.recentFsync()));
        report.add(Part.VERSIONS, ProcessReport.versionLines());
        report.add(Part.HEALTH, health(cluster.status()));
        report.add(Part.HEALTH, "CPU share of a busy thread: " + cpuPercent + "%");
        report.add(Part.HEALTH, "Recent fsyncs: " + query.recentFsync().toMillis() + " ms");
        report.add(Part.METRICS, metrics.toText().strip());
        report.add(Part.LOG, RecentLog.PROCESS.scrubbed());
        report.add(Part.THREADS, ProcessReport.threads());
        configuration.accept(report);
        return report;
    }

    private static List<String> health(ClusterStatus status) {
        List<String> lines = new ArrayList<>();
        lines.add("Cluster ID: " + status.id());
        lines.add("Term: " + status.term());
        lines.add("Revision: " + status.revision());
        lines.add("Compacted revision: " + status.compacted());
        lines.add("Alarms: " + status.alarms());
        lines.add("Store: " + status.disk());
        lines.add("Memory: " + status.memory());
        status.backup().ifPresent(backup -> lines.add("Backup: " + backup));
        status.automation().ifPresent(automation -> lines.add("Membership: " + automation));
        status.witness().ifPresent(witness -> lines.add("Witness: " + witness));
        status.members().forEach(member -> lines.add("Member: " + member));
        return lines;
    }
}
