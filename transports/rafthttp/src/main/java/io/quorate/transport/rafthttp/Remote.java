package io.quorate.transport.rafthttp;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.text.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.transport.link.PeerUrls;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * One peer and the ways to it. A message takes the stream of its kind, else the stream for all
 * messages, else the pipeline.
 *
 * <p>The peer counts as connected from when it asks for a stream or answers a probe, until the
 * pipeline fails. A stream cannot tell that its reader has fallen silent. Any thread.
 */
final class Remote {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.rafthttp");

    private final Local local;
    private final Peer peer;
    private final List<MemberUrl> urls;
    private final long id;
    private final Pipeline pipeline;
    private final List<Redialer> subscriptions;
    private final Map<Lane, Outlet> outlets = new ConcurrentHashMap<>();
    private final Set<SnapshotPost> snapshots = ConcurrentHashMap.newKeySet();
    private volatile boolean dropping;

    // Written under the monitor, which is never held while the handler is called.
    private volatile OptionalLong connectedSince = OptionalLong.empty();
    private volatile boolean ended;

    Remote(Local local, Peer peer) {
        this.local = local;
        this.peer = peer;
        this.urls = PeerUrls.dialable(peer, false);
        this.id = peer.memberId();
        this.pipeline = new Pipeline(local, id, this::reached, this::lost);
        this.subscriptions =
                List.of(
                        subscribe(Lane.MESSAGES, pipeline::welcomeAt),
                        subscribe(Lane.APPENDS, url -> {}));
        start("peer-to-", pipeline);
    }

    private Redialer subscribe(Lane lane, Consumer<Optional<MemberUrl>> welcome) {
        var dialer = new Redialer(local);
        start(
                "peer-" + lane.name().toLowerCase(Locale.ROOT) + "-of-",
                new Subscription(local, peer, urls, lane, dialer, welcome));
        return dialer;
    }

    private void start(String name, Runnable task) {
        Thread.ofPlatform().daemon().name(name + Long.toHexString(id)).start(task);
    }

    Peer peer() {
        return peer;
    }

    OptionalLong connectedSince() {
        return connectedSince;
    }

    void send(byte[] message) {
        Outlet outlet = Raftpb.is(Raftpb.APPEND, message) ? outlets.get(Lane.APPENDS) : null;
        if (outlet == null) outlet = outlets.get(Lane.MESSAGES);
        boolean dropped = !(outlet == null ? pipeline.offer(message) : outlet.offer(message));
        if (dropped) local.metrics().sendFailed(id, 1);
        // Raft hears of it once for each run of drops.
        if (dropped == dropping) return;
        dropping = dropped;
        if (dropped && connectedSince.isPresent()) local.handler().unreachable(id);
    }

    CompletableFuture<Void> sendSnapshot(byte[] header, SnapshotBody body) {
        var post = new SnapshotPost(local, peer, urls, header);
        snapshots.add(post);
        if (ended) post.cancel();
        return CompletableFuture.runAsync(
                        () -> post.send(body), task -> start("snapshot-to-", task))
                .whenComplete((done, thrown) -> snapshots.remove(post));
    }

    /** Writes a stream that the peer asks for, in the place of an older one, until it ends. */
    void stream(Lane lane, Connection connection) throws IOException {
        var outlet = new Outlet(local, id, lane, connection);
        reached();
        Outlet older = outlets.put(lane, outlet);
        if (older != null) older.end();
        subscriptions.forEach(Redialer::wake);
        try {
            // After the put, so that either this or end() sees the other.
            if (!ended) outlet.write();
        } finally {
            outlets.remove(lane, outlet);
            outlet.end();
            if (!ended) local.handler().unreachable(id);
        }
    }

    private synchronized void reached() {
        if (ended || connectedSince.isPresent()) return;
        connectedSince = OptionalLong.of(System.nanoTime());
        local.metrics().connected(id);
        LOG.log(INFO, "connected to peer " + Long.toHexString(id));
    }

    private void lost(String why) {
        if (disconnect()) {
            LOG.log(WARNING, "lost the connection to peer " + Long.toHexString(id) + ": " + why);
        }
        if (!ended) local.handler().unreachable(id);
    }

    /** False when the peer was not connected. */
    private synchronized boolean disconnect() {
        snapshots.forEach(SnapshotPost::cancel);
        if (connectedSince.isEmpty()) return false;
        connectedSince = OptionalLong.empty();
        local.metrics().disconnected(id);
        return true;
    }

    /** Cuts all connections; their threads end soon after. */
    synchronized void end() {
        ended = true;
        disconnect();
        pipeline.end();
        subscriptions.forEach(Redialer::end);
        outlets.values().forEach(Outlet::end);
    }
}
