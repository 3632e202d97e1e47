package io.quorate.engine.console;

import io.quorate.engine.front.Installation;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeStatus;
import io.quorate.engine.state.Alarm;
import io.quorate.engine.state.Member;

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
 * Takes pictures of the cluster. The other members are asked at their peer addresses, at most once
 * a second however many people look. Thread-safe.
 */
final class ClusterPicture {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final long FRESH_NANOS = Duration.ofSeconds(1).toNanos();

    private final Node node;
    private final Installation installation;
    private final InstantSource clock;

    // Guarded by this.
    private Map<Long, Reply> replies = Map.of();
    private long askedNanos = System.nanoTime() - FRESH_NANOS;

    record Picture(ClusterFacts facts, List<Advice> advice) {}

    private record Reply(long committed, Optional<ClusterFacts.Progress> progress) {}

    ClusterPicture(Node node, Installation installation, InstantSource clock) {
        this.node = node;
        this.installation = installation;
        this.clock = clock;
    }

    Picture take() {
        Map<Long, Reply> others = replies();
        NodeStatus status = node.status();
        var disk =
                new ClusterFacts.Disk(
                        status.dbSize(),
                        status.dbSizeInUse(),
                        installation.quotaBytes(),
                        installation.dataDir().toFile().getUsableSpace());
        var facts =
                new ClusterFacts(
                        Long.toHexString(status.clusterId()),
                        status.term(),
                        node.state().revision(),
                        node.state().compactRevision(),
                        disk,
                        node.alarms().stream().map(Alarm::typeName).distinct().toList(),
                        status.members().stream()
                                .sorted(Comparator.comparing(Member::name))
                                .map(member -> peer(member, status, others))
                                .toList());
        return new Picture(facts, Advice.on(facts));
    }

    private static ClusterFacts.Peer peer(
            Member member, NodeStatus status, Map<Long, Reply> others) {
        boolean self = member.id() == status.memberId();
        return new ClusterFacts.Peer(
                Long.toHexString(member.id()),
                member.name(),
                member.peerUrls(),
                member.clientUrls(),
                self,
                member.id() == status.leader(),
                member.learner(),
                self || others.containsKey(member.id()),
                self
                        ? Optional.of(own(status, others))
                        : Optional.ofNullable(others.get(member.id())).flatMap(Reply::progress));
    }

    private static ClusterFacts.Progress own(NodeStatus status, Map<Long, Reply> others) {
        long committed =
                others.values().stream()
                        .mapToLong(Reply::committed)
                        .reduce(status.committedIndex(), Math::max);
        return new ClusterFacts.Progress(
                status.term(), Math.max(0, committed - status.appliedIndex()), status.dbSize(), 0);
    }

    private synchronized Map<Long, Reply> replies() {
        if (System.nanoTime() - askedNanos < FRESH_NANOS) return replies;
        Map<Long, Reply> fresh = new ConcurrentHashMap<>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Member member : node.state().members()) {
                if (member.id() == node.memberId()) continue;
                threads.execute(() -> ask(member).ifPresent(its -> fresh.put(member.id(), its)));
            }
        }
        askedNanos = System.nanoTime();
        replies = fresh;
        return fresh;
    }

    private Optional<Reply> ask(Member member) {
        for (String url : member.peerUrls()) {
            try {
                return Optional.of(ask(url));
            } catch (IOException | IllegalArgumentException | Refusal e) {
                boolean silent = e instanceof SocketTimeoutException;
                if (!silent && isThere(url)) return Optional.of(new Reply(0, Optional.empty()));
            }
        }
        return Optional.empty();
    }

    /** An etcd in the cluster does not tell its progress, and must not be taken for lost. */
    private boolean isThere(String url) {
        try {
            node.askPeer(url, "/version", TIMEOUT);
            return true;
        } catch (IOException | IllegalArgumentException e) {
            return false;
        }
    }

    /** Lag and clock are lower bounds: the time that the request takes is not held against it. */
    private Reply ask(String url) throws IOException {
        long committed = node.committedIndex();
        long before = clock.millis();
        byte[] page = node.askPeer(url, "/members/progress", TIMEOUT);
        long after = Math.max(before, clock.millis());
        Arguments its = Arguments.parse(new String(page, StandardCharsets.UTF_8));
        long millis = its.number("millis");
        var progress =
                new ClusterFacts.Progress(
                        its.number("term"),
                        Math.max(0, committed - its.number("applied")),
                        its.number("bytes"),
                        millis - Math.clamp(millis, before, after));
        return new Reply(its.number("committed"), Optional.of(progress));
    }
}
