package io.quorate.engine.node.protocol;

import static java.lang.System.Logger.Level.INFO;
import static java.util.Objects.requireNonNull;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.codec.RaftMessage;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Tracks the protocol versions that the members request, and derives the version that the leader
 * should set. Thread-safe.
 *
 * <p>A member requests the highest version that it supports. A cluster that leaves version 0 takes
 * the highest version that all members request. Any later raise ends the way back to an earlier
 * release, so it also waits until a member {@linkplain #whenSupported needs} the version.
 *
 * <p>A request may be stale by the time the leader acts on it. That cannot make members diverge,
 * because {@link ProtocolGate} does not rely on it.
 */
public final class ProtocolNegotiator {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** The versions in a peer's latest message; each may be {@link RaftMessage#NO_VERSION}. */
    private record PeerRequest(int version, int neededVersion, long tick) {}

    /** A version for which requests on this member wait. */
    private record Need(int version, long deadlineTick, CompletableFuture<Void> reached) {}

    private final long memberId;
    private final int requestedVersion;
    private final int electionTicks;
    private final StateReader state;
    private final Map<Long, PeerRequest> peerRequests = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> settled = new CompletableFuture<>();
    private final AtomicReference<@Nullable Need> need = new AtomicReference<>();
    private volatile long settleDeadlineTick = Long.MAX_VALUE;

    // Written only by the ticker.
    private volatile long ticks;
    private int loggedVersion;

    /**
     * Creates a negotiator.
     *
     * @param requestedVersion the version that this member requests
     * @param electionTicks the number of ticks after which the request of a silent peer expires
     */
    public ProtocolNegotiator(
            long memberId, int requestedVersion, int electionTicks, StateReader state) {
        this.memberId = memberId;
        this.requestedVersion = requestedVersion;
        this.electionTicks = electionTicks;
        this.state = state;
        this.loggedVersion = state.protocol().version();
    }

    int requestedVersion() {
        return requestedVersion;
    }

    /** Returns the version for which requests on this member wait, or {@code NO_VERSION}. */
    int neededVersion() {
        Need current = need.get();
        return current == null ? RaftMessage.NO_VERSION : current.version;
    }

    void onPeerRequest(long peerId, int version, int neededVersion) {
        peerRequests.put(peerId, new PeerRequest(version, neededVersion, ticks));
    }

    /**
     * Asks the leader to raise the protocol version, for up to one election timeout.
     *
     * @return a future that completes on the ticker thread once the cluster has the version. It
     *     fails with NOT_CAPABLE if the time runs out, and at once at version 0
     */
    public CompletableFuture<Void> whenSupported(int version) {
        if (state.protocol().isEtcdCompatible()) {
            return CompletableFuture.failedFuture(EtcdError.NOT_CAPABLE.exception());
        }
        var first = new Need(version, ticks + electionTicks, new CompletableFuture<>());
        Need current = need.accumulateAndGet(first, ProtocolNegotiator::combine);
        return requireNonNull(current).reached;
    }

    private static @Nullable Need combine(@Nullable Need current, @Nullable Need added) {
        if (current == null || added == null) return added;
        return new Need(
                Math.max(current.version, added.version), current.deadlineTick, current.reached);
    }

    /** Returns whether a peer is known to run etcd, which requests no version. */
    boolean isEtcdPeer(long peerId) {
        PeerRequest request = peerRequests.get(peerId);
        return request != null && request.version == RaftMessage.NO_VERSION;
    }

    boolean hasEtcdPeer() {
        return peerRequests.keySet().stream().anyMatch(this::isEtcdPeer);
    }

    /**
     * Returns the version that the leader should set, or empty to keep the current one.
     *
     * <p>A change needs a request from every member that has ever started, with two exceptions. A
     * new cluster does not wait for silent members. All members support version 0, so one request
     * suffices to return to it.
     */
    public OptionalInt nextVersion() {
        int currentVersion = state.protocol().version();
        int lowestVersion = requestedVersion;
        int highestNeed = neededVersion();
        boolean unanimous = true;
        for (Member member : state.membership().members()) {
            if (member.id() == memberId) continue;
            PeerRequest request = peerRequests.get(member.id());
            if (request == null) {
                unanimous &=
                        member.clientUrls().isEmpty()
                                || state.membership().clusterVersion().isEmpty();
            } else if (!ClusterProtocol.isSupported(Math.min(request.version, requestedVersion))) {
                // The peer runs etcd, or has no version in common with this member.
                unanimous = false;
            } else {
                lowestVersion = Math.min(lowestVersion, request.version);
                highestNeed = Math.max(highestNeed, request.neededVersion);
            }
        }
        if (currentVersion != ClusterProtocol.ETCD) {
            lowestVersion = Math.min(lowestVersion, Math.max(currentVersion, highestNeed));
        }
        boolean change =
                lowestVersion == ClusterProtocol.ETCD
                        ? currentVersion != ClusterProtocol.ETCD
                        : lowestVersion > currentVersion && unanimous;
        return change ? OptionalInt.of(lowestVersion) : OptionalInt.empty();
    }

    /**
     * Returns a future that completes when the cluster is not about to leave version 0, and at the
     * latest after an election timeout. A restored cluster would otherwise reject its first
     * requests if etcd does not support them. Fails with STOPPED if the member stops first.
     */
    public CompletableFuture<Void> whenSettled() {
        settleDeadlineTick = Math.min(settleDeadlineTick, ticks + electionTicks);
        completeIfSettled();
        return settled;
    }

    private void completeIfSettled() {
        if (settled.isDone() || settleDeadlineTick == Long.MAX_VALUE) return;
        if (!state.protocol().isEtcdCompatible()
                || requestedVersion == ClusterProtocol.ETCD
                || ticks >= settleDeadlineTick
                || peerRequests.values().stream()
                        .anyMatch(request -> request.version <= ClusterProtocol.ETCD)) {
            settled.complete(null);
        }
    }

    /** Expires requests and logs a change of the version. Called at each Raft tick. */
    public void tick() {
        long now = ticks + 1;
        ticks = now;
        peerRequests.values().removeIf(request -> now - request.tick > electionTicks);
        int version = state.protocol().version();
        if (version != loggedVersion) {
            LOG.log(
                    INFO,
                    "updated cluster protocol version",
                    LogFields.of("from", loggedVersion, "to", version));
            loggedVersion = version;
        }
        completeIfSettled();
        Need current = need.get();
        if (current != null
                && (version >= current.version || now > current.deadlineTick)
                && need.compareAndSet(current, null)) {
            if (version >= current.version) current.reached.complete(null);
            else current.reached.completeExceptionally(EtcdError.NOT_CAPABLE.exception());
        }
    }

    /** Fails the futures of {@link #whenSettled} and {@link #whenSupported} with STOPPED. */
    public void stop() {
        Need current = need.get();
        if (current != null) current.reached.completeExceptionally(EtcdError.STOPPED.exception());
        settled.completeExceptionally(EtcdError.STOPPED.exception());
    }
}
