package io.quorate.engine.service.console.status;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeStatus;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.QueryArguments;
import io.quorate.engine.service.extension.ServerInfo;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Member;

import java.io.IOException;
import java.net.SocketTimeoutException;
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

    private final Node node;
    private final ServerInfo serverInfo;
    private final InstantSource clock;

    // Guarded by this.
    private Map<Long, PeerResponse> peerResponses = Map.of();
    private long lastPollNanos = System.nanoTime() - CACHE_TTL_NANOS;

    public record Report(ClusterStatus status, List<HealthWarning> warnings) {}

    private record PeerResponse(long committedIndex, Optional<ClusterStatus.Progress> progress) {}

    public ClusterStatusCollector(Node node, ServerInfo serverInfo, InstantSource clock) {
        this.node = node;
        this.serverInfo = serverInfo;
        this.clock = clock;
    }

    public Report collect() {
        Map<Long, PeerResponse> responsesById = pollPeers();
        NodeStatus status = node.status();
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
                        node.state().revision(),
                        node.state().compactRevision(),
                        disk,
                        node.alarms().stream().map(Alarm::typeName).distinct().toList(),
                        status.members().stream()
                                .sorted(Comparator.comparing(Member::name))
                                .map(member -> describeMember(member, status, responsesById))
                                .toList());
        return new Report(clusterStatus, HealthWarning.warningsFor(clusterStatus));
    }

    private static ClusterStatus.Peer describeMember(
            Member member, NodeStatus status, Map<Long, PeerResponse> responsesById) {
        boolean self = member.id() == status.memberId();
        return new ClusterStatus.Peer(
                Long.toHexString(member.id()),
                member.name(),
                member.peerUrls(),
                member.clientUrls(),
                self,
                member.id() == status.leader(),
                member.learner(),
                self || responsesById.containsKey(member.id()),
                self
                        ? Optional.of(localProgress(status, responsesById))
                        : Optional.ofNullable(responsesById.get(member.id()))
                                .flatMap(PeerResponse::progress));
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
            for (Member member : node.state().members()) {
                if (member.id() == node.memberId()) continue;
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
                boolean timedOut = e instanceof SocketTimeoutException;
                if (!timedOut && isReachable(url)) {
                    return Optional.of(new PeerResponse(0, Optional.empty()));
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Probes {@code /version}, because upstream etcd has no progress endpoint and must not be
     * reported as unreachable.
     */
    private boolean isReachable(String url) {
        try {
            node.getFromPeer(url, "/version", PEER_TIMEOUT);
            return true;
        } catch (IOException | IllegalArgumentException e) {
            return false;
        }
    }

    /** Polls one peer. Lag and clock skew are lower bounds that exclude the round-trip time. */
    private PeerResponse poll(String url) throws IOException {
        long committedIndex = node.committedIndex();
        long sentMillis = clock.millis();
        byte[] body = node.getFromPeer(url, "/members/progress", PEER_TIMEOUT);
        long receivedMillis = Math.max(sentMillis, clock.millis());
        QueryArguments response = QueryArguments.parse(new String(body, StandardCharsets.UTF_8));
        long peerMillis = response.number("millis");
        var progress =
                new ClusterStatus.Progress(
                        response.number("term"),
                        Math.max(0, committedIndex - response.number("applied")),
                        response.number("bytes"),
                        peerMillis - Math.clamp(peerMillis, sentMillis, receivedMillis));
        return new PeerResponse(response.number("committed"), Optional.of(progress));
    }
}
