package io.quorate.engine.service.console.status;

import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Maintenance;
import io.quorate.engine.node.NodeStatus;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.peer.PeerHttpClient.HttpStatusException;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.QueryArguments;
import io.quorate.engine.service.extension.ServerInfo;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Member;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;

/**
 * Collects the cluster status. Polls the other members on their peer URLs at most once per second,
 * regardless of the number of console users. Thread-safe.
 */
public final class ClusterStatusCollector {
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(2);
    private static final long CACHE_TTL_NANOS = Duration.ofSeconds(1).toNanos();

    private final Cluster cluster;
    private final Maintenance maintenance;
    private final Kv kv;
    private final ServerInfo serverInfo;
    private final MetricsQuery metrics;
    private final InstantSource clock;

    // Guarded by this.
    private Map<Long, PeerResponse> peerResponses = Map.of();
    private long lastPollNanos = System.nanoTime() - CACHE_TTL_NANOS;

    public record Report(ClusterStatus status, List<HealthWarning> warnings) {}

    private record PeerResponse(
            long committedIndex,
            String version,
            String backend,
            Optional<ClusterStatus.Progress> progress) {}

    public ClusterStatusCollector(
            Cluster cluster,
            Maintenance maintenance,
            Kv kv,
            ServerInfo serverInfo,
            MetricsQuery metrics,
            InstantSource clock) {
        this.cluster = cluster;
        this.maintenance = maintenance;
        this.kv = kv;
        this.serverInfo = serverInfo;
        this.metrics = metrics;
        this.clock = clock;
    }

    public Report collect() {
        Map<Long, PeerResponse> responsesById = pollPeers();
        NodeStatus status = maintenance.status();
        var disk =
                new ClusterStatus.Disk(
                        status.dbSize(),
                        status.dbSizeInUse(),
                        serverInfo.quotaBytes(),
                        serverInfo.dataDir().toFile().getUsableSpace());
        var clusterStatus =
                new ClusterStatus(
                        Long.toHexString(status.clusterId()),
                        status.term(),
                        kv.revision(),
                        kv.reader().compactRevision(),
                        disk,
                        metrics.memory(),
                        metrics.backup(),
                        metrics.automation(),
                        maintenance.alarms().stream().map(Alarm::typeName).distinct().toList(),
                        status.members().stream()
                                .sorted(Comparator.comparing(Member::name))
                                .map(member -> describeMember(member, status, responsesById))
                                .toList());
        return new Report(clusterStatus, HealthWarning.warningsFor(clusterStatus));
    }

    private ClusterStatus.Peer describeMember(
            Member member, NodeStatus status, Map<Long, PeerResponse> responsesById) {
        boolean self = member.id() == status.memberId();
        Optional<PeerResponse> response =
                self
                        ? Optional.of(
                                new PeerResponse(
                                        status.committedIndex(),
                                        quorateVersion(ServerVersion.release()),
                                        serverInfo.backend(),
                                        Optional.of(localProgress(status, responsesById))))
                        : Optional.ofNullable(responsesById.get(member.id()));
        return new ClusterStatus.Peer(
                Long.toHexString(member.id()),
                member.name(),
                member.peerUrls(),
                member.clientUrls(),
                self,
                member.id() == status.leader(),
                member.learner(),
                response.isPresent(),
                response.map(PeerResponse::version).orElse(""),
                response.map(PeerResponse::backend).orElse(""),
                response.flatMap(PeerResponse::progress));
    }

    /** The version is empty if the member did not report it. */
    private static String quorateVersion(String version) {
        return ("Quorate " + version).strip();
    }

    private static ClusterStatus.Progress localProgress(
            NodeStatus status, Map<Long, PeerResponse> responsesById) {
        long committedIndex =
                responsesById.values().stream()
                        .mapToLong(PeerResponse::committedIndex)
                        .reduce(status.committedIndex(), Math::max);
        return new ClusterStatus.Progress(
                status.term(),
                Math.max(0, committedIndex - status.appliedIndex()),
                status.dbSize(),
                0);
    }

    private synchronized Map<Long, PeerResponse> pollPeers() {
        if (System.nanoTime() - lastPollNanos < CACHE_TTL_NANOS) return peerResponses;
        Map<Long, PeerResponse> responses = new ConcurrentHashMap<>();
        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Member member : cluster.membership().members()) {
                if (member.id() == cluster.memberId()) continue;
                executor.execute(() ->
                        poll(member).ifPresent(response -> responses.put(member.id(), response)));
            }
        }
        lastPollNanos = System.nanoTime();
        peerResponses = responses;
        return responses;
    }

    private Optional<PeerResponse> poll(Member member) {
        for (String url : member.peerUrls()) {
            try {
                return Optional.of(poll(url));
            } catch (IOException | IllegalArgumentException | ConsoleException e) {
                // With any other status, such as that of another cluster's member, /version would
                // succeed although the member is not there.
                if (e instanceof HttpStatusException error && error.status() == 404) {
                    Optional<PeerResponse> response = pollVersion(url);
                    if (response.isPresent()) return response;
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Probes {@code /version}, because upstream etcd has no progress endpoint and must not be
     * reported as unreachable.
     */
    private Optional<PeerResponse> pollVersion(String url) {
        try {
            String version = getJson(url, "/version").text("etcdserver");
            return Optional.of(new PeerResponse(0, "etcd " + version, "", Optional.empty()));
        } catch (IOException | IllegalArgumentException | ConsoleException e) {
            return Optional.empty();
        }
    }

    private QueryArguments getJson(String url, String path) throws IOException {
        byte[] body = cluster.getFromPeer(url, path, PEER_TIMEOUT);
        return QueryArguments.parse(new String(body, StandardCharsets.UTF_8));
    }

    /** Polls one peer. Lag and clock skew are lower bounds that exclude the round-trip time. */
    private PeerResponse poll(String url) throws IOException {
        long committedIndex = cluster.committedIndex();
        long sentMillis = clock.millis();
        QueryArguments response = getJson(url, "/members/progress");
        long receivedMillis = Math.max(sentMillis, clock.millis());
        long peerMillis = response.number("millis");
        var progress =
                new ClusterStatus.Progress(
                        response.number("term"),
                        Math.max(0, committedIndex - response.number("applied")),
                        response.number("bytes"),
                        peerMillis - Math.clamp(peerMillis, sentMillis, receivedMillis));
        return new PeerResponse(
                response.number("committed"),
                quorateVersion(response.text("version")),
                response.text("backend"),
                Optional.of(progress));
    }
}
