package io.quorate.engine.service.support;

import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Maintenance;
import io.quorate.engine.node.NodeStatus;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.PeerProgress;
import io.quorate.engine.node.peer.UnsupportedRequestException;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Member;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Collects the cluster status. Polls the other members on their peer URLs at most once per second,
 * regardless of the number of console users. Thread-safe.
 */
public final class ClusterStatusCollector {
    private static final long CACHE_TTL_NANOS = Duration.ofSeconds(1).toNanos();

    /** A report waits for the version of each etcd member. */
    private static final long VERSION_TIMEOUT_SECONDS = 2;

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
                        cluster.witnessStatus()
                                .map(witness ->
                                        new ClusterStatus.Witness(
                                                witness.state().toString(),
                                                witness.description(),
                                                witness.error())),
                        maintenance.alarms().stream()
                                .map(ClusterStatusCollector::describeAlarm)
                                .toList(),
                        status.members().stream()
                                .sorted(Comparator.comparing(Member::name))
                                .map(member -> describeMember(member, status, responsesById))
                                .toList());
        return new Report(clusterStatus, HealthWarning.warningsFor(clusterStatus));
    }

    private static ClusterStatus.ActiveAlarm describeAlarm(Alarm alarm) {
        return new ClusterStatus.ActiveAlarm(alarm.typeName(), Long.toHexString(alarm.memberId()));
    }

    private ClusterStatus.Peer describeMember(
            Member member, NodeStatus status, Map<Long, PeerResponse> responsesById) {
        boolean self = member.id() == status.memberId();
        Optional<PeerResponse> response =
                self
                        ? Optional.of(
                                new PeerResponse(
                                        status.committedIndex(),
                                        ServerVersion.describeProduct(),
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

    private ClusterStatus.Progress localProgress(
            NodeStatus status, Map<Long, PeerResponse> responsesById) {
        long committedIndex =
                responsesById.values().stream()
                        .mapToLong(PeerResponse::committedIndex)
                        .reduce(status.committedIndex(), Math::max);
        return new ClusterStatus.Progress(
                status.term(),
                Math.max(0, committedIndex - status.appliedIndex()),
                status.dbSize(),
                0,
                cluster.isReplica(),
                cluster.leaderPriority());
    }

    private synchronized Map<Long, PeerResponse> pollPeers() {
        if (System.nanoTime() - lastPollNanos < CACHE_TTL_NANOS) return peerResponses;
        Map<Long, PeerResponse> responses = new ConcurrentHashMap<>();
        List<CompletableFuture<Void>> polls = new ArrayList<>();
        for (Member member : cluster.membership().members()) {
            if (member.id() == cluster.memberId()) continue;
            // A member without a response is shown as unreachable.
            polls.add(
                    poll(member)
                            .thenAccept(response -> responses.put(member.id(), response))
                            .exceptionally(_ -> null));
        }
        polls.forEach(CompletableFuture::join);
        lastPollNanos = System.nanoTime();
        peerResponses = responses;
        return responses;
    }

    /** Polls one peer. etcd reports no progress, but must not be shown as unreachable. */
    private CompletableFuture<PeerResponse> poll(Member member) {
        PeerClient client = cluster.peerClient();
        long committedIndex = cluster.committedIndex();
        long sentMillis = clock.millis();
        return client.progress(member)
                .thenApply(progress -> toResponse(progress, committedIndex, sentMillis))
                .exceptionallyCompose(thrown ->
                        thrown.getCause() instanceof UnsupportedRequestException
                                ? client.version(member)
                                        .orTimeout(VERSION_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                                        .thenApply(version ->
                                                new PeerResponse(
                                                        0, "etcd " + version, "", Optional.empty()))
                                : CompletableFuture.failedFuture(thrown));
    }

    /** Lag and clock skew are lower bounds that exclude the round-trip time. */
    private PeerResponse toResponse(PeerProgress peer, long committedIndex, long sentMillis) {
        long receivedMillis = Math.max(sentMillis, clock.millis());
        var progress =
                new ClusterStatus.Progress(
                        peer.term(),
                        Math.max(0, committedIndex - peer.appliedIndex()),
                        peer.dbBytes(),
                        peer.clockMillis()
                                - Math.clamp(peer.clockMillis(), sentMillis, receivedMillis),
                        peer.replica(),
                        peer.priority());
        return new PeerResponse(
                peer.committedIndex(),
                peer.product().isEmpty() ? ("Quorate " + peer.release()).strip() : peer.product(),
                peer.backend(),
                Optional.of(progress));
    }
}
