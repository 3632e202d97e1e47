package io.quorate.transport.rafthttp;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.transport.common.PeerDownDetector;
import io.quorate.transport.common.PeerUrls;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The connections to one peer. A message is sent on the stream for its type, or else on the general
 * message stream, or else through the pipeline.
 *
 * <p>The peer counts as connected from when it requests a stream or responds to a probe, until the
 * pipeline fails; a stream cannot detect that its reader is unresponsive. A peer that cannot be
 * dialed counts as connected while it has a stream and posts messages. Thread-safe.
 */
final class RemotePeer {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.rafthttp");

    private final TransportContext context;
    private final Peer peer;
    private final List<MemberUrl> urls;
    private final long peerId;
    private final Pipeline pipeline;
    private final List<ReconnectingDialer> readerDialers;
    private final Map<StreamType, StreamWriter> writers = new ConcurrentHashMap<>();
    private final Set<SnapshotUpload> snapshots = ConcurrentHashMap.newKeySet();
    private final PeerDownDetector downDetector;

    /** Completes when the peer has requested its message stream, or has had the time to do so. */
    private final CompletableFuture<Boolean> streamRequested = new CompletableFuture<>();

    private volatile boolean lastMessageDropped;
    private volatile boolean readingMessages;

    /** The {@link System#nanoTime} until which the peer's last post shows that it is responsive. */
    private volatile long responsiveUntil = System.nanoTime();

    // Written under the monitor, which is never held while the handler is called.
    private volatile OptionalLong connectedSince = OptionalLong.empty();
    private volatile boolean closed;

    RemotePeer(TransportContext context, Peer peer) {
        this.context = context;
        this.peer = peer;
        this.urls = PeerUrls.dialableUrls(peer);
        this.peerId = peer.memberId();
        this.downDetector = new PeerDownDetector(context.handler(), context.settings());
        var _ =
                streamRequested.completeOnTimeout(
                        false, context.settings().connectTimeout().toNanos(), TimeUnit.NANOSECONDS);
        this.pipeline = new Pipeline(context, peerId, this::onConnected, this::onFailure);
        this.readerDialers =
                List.of(
                        startReader(
                                StreamType.MESSAGES,
                                pipeline::setVerifiedUrl,
                                this::setReadingMessages),
                        startReader(StreamType.APPENDS, url -> {}, open -> {}));
        startThread("peer-to-", pipeline);
    }

    private ReconnectingDialer startReader(
            StreamType streamType,
            Consumer<Optional<MemberUrl>> onAttempt,
            Consumer<Boolean> onOpenChanged) {
        var dialer = new ReconnectingDialer(context);
        startThread(
                "peer-" + streamType.name().toLowerCase(Locale.ROOT) + "-reader-",
                new StreamReader(
                        context, peer, urls, streamType, dialer, onAttempt, onOpenChanged));
        return dialer;
    }

    private void startThread(String namePrefix, Runnable task) {
        MemberScope.startEssential(namePrefix + Long.toHexString(peerId), task);
    }

    Peer peer() {
        return peer;
    }

    OptionalLong connectedSince() {
        return connectedSince;
    }

    void send(byte[] message) {
        StreamWriter writer =
                RaftMessageFraming.hasType(RaftMessageFraming.MSG_APP, message)
                        ? writers.get(StreamType.APPENDS)
                        : null;
        if (writer == null) writer = writers.get(StreamType.MESSAGES);
        boolean dropped = !(writer == null ? pipeline.offer(message) : writer.offer(message));
        if (dropped) context.metrics().sendFailed(peerId, 1);
        // Notify Raft once per series of drops.
        if (dropped == lastMessageDropped) return;
        lastMessageDropped = dropped;
        if (dropped && connectedSince.isPresent()) context.handler().onUnreachable(peerId);
    }

    CompletableFuture<Void> sendSnapshot(byte[] header, SnapshotBody body) {
        var upload = new SnapshotUpload(context, peer, urls, header);
        snapshots.add(upload);
        if (closed) upload.cancel();
        return CompletableFuture.runAsync(
                        () -> upload.send(body), task -> startThread("snapshot-to-", task))
                .whenComplete((done, thrown) -> snapshots.remove(upload));
    }

    /**
     * Serves a stream that the peer has requested until it ends. Replaces any previous stream of
     * that type.
     */
    void serveStream(StreamType streamType, PeerConnection connection) throws IOException {
        var writer = new StreamWriter(context, peerId, streamType, connection);
        onConnected();
        StreamWriter previousWriter = writers.put(streamType, writer);
        if (previousWriter != null) previousWriter.close();
        if (streamType == StreamType.MESSAGES) streamRequested.complete(true);
        readerDialers.forEach(ReconnectingDialer::wake);
        try {
            // Checked after the put, so that a concurrent close() cannot miss the writer.
            if (!closed) writer.write();
        } finally {
            writers.remove(streamType, writer);
            writer.close();
            if (!closed) context.handler().onUnreachable(peerId);
            if (streamType == StreamType.MESSAGES) probeIfNoStream();
        }
    }

    private void setReadingMessages(boolean reading) {
        readingMessages = reading;
        // A peer that was just added may be posting messages, and still lack its stream.
        var _ = streamRequested.thenRun(this::probeIfNoStream);
    }

    /**
     * Checks whether the peer is down once both message streams have ended. While it can still dial
     * this member, its messages arrive through its pipeline.
     */
    private void probeIfNoStream() {
        if (!closed && !readingMessages && !writers.containsKey(StreamType.MESSAGES)) {
            downDetector.onConnectionClosed(peer);
        }
    }

    private synchronized void onConnected() {
        if (closed || connectedSince.isPresent()) return;
        connectedSince = OptionalLong.of(System.nanoTime());
        context.metrics().connected(peerId);
        LOG.log(INFO, "connected to peer " + Long.toHexString(peerId));
    }

    /** Records that the peer has posted a message, as it does while this member cannot dial it. */
    void onPosted() {
        responsiveUntil = System.nanoTime() + context.settings().idleTimeout().toNanos();
        if (isReachableByStream()) onConnected();
    }

    private boolean isReachableByStream() {
        return writers.containsKey(StreamType.MESSAGES) && System.nanoTime() - responsiveUntil < 0;
    }

    private void onFailure(String reason) {
        if (isReachableByStream()) return;
        if (markDisconnected()) {
            LOG.log(
                    WARNING,
                    "lost the connection to peer " + Long.toHexString(peerId) + ": " + reason);
        }
        if (!closed) context.handler().onUnreachable(peerId);
    }

    /**
     * Cancels the snapshot uploads and marks the peer as disconnected. Returns false if it was
     * already disconnected.
     */
    private synchronized boolean markDisconnected() {
        snapshots.forEach(SnapshotUpload::cancel);
        if (connectedSince.isEmpty()) return false;
        connectedSince = OptionalLong.empty();
        context.metrics().disconnected(peerId);
        return true;
    }

    /** Closes all connections. Their threads exit shortly afterwards. */
    synchronized void close() {
        closed = true;
        markDisconnected();
        pipeline.close();
        readerDialers.forEach(ReconnectingDialer::close);
        writers.values().forEach(StreamWriter::close);
    }
}
