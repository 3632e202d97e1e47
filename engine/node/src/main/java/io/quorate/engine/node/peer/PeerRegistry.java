package io.quorate.engine.node.peer;

import static java.lang.System.Logger.Level.INFO;
import static java.util.Objects.requireNonNull;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.StateReader;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Transport;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Decides at which URLs the transport dials each peer, and from which URLs a peer may connect (ADR
 * 51). Not thread-safe, except where noted.
 *
 * <p>A peer is <em>expected</em> at its URLs in the member list, and where automatic membership has
 * located it. It <em>announces</em> its configured URLs when it connects. Those differ if it has
 * moved, if its flag is out of date, or if it is a copy. The first matching row applies:
 *
 * <pre>
 * the connecting member                                         is
 * ------------------------------------------------------------  -------------------------------
 * is unknown; it may have been added by entries yet to arrive   admitted, and dialed at its URLs
 * announces an expected URL                                     admitted
 * is a voter, with automatic membership                         refused
 * is already connected, and has announced an expected URL       refused
 * otherwise                                                     admitted, and also dialed at its
 *                                                               URLs if it is unreachable
 * </pre>
 */
public final class PeerRegistry {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** Bounds the peers that are dialed although they are not known to be members. */
    private static final int MAX_UNKNOWN_PEERS = 16;

    /** The ticks within which the transport normally connects to a peer that is reachable. */
    private static final int CONNECT_TICKS = 20;

    private final long localId;
    private final boolean automatic;
    private final StateReader state;
    private final Transport transport;

    // By member ID: the peers as the transport dials them, as the member list records them, as they
    // last announced themselves, and where automatic membership has found those that have moved.
    private final Map<Long, Peer> dialedPeers = new HashMap<>();
    private final Map<Long, Peer> recordedPeers = new HashMap<>();
    private final Map<Long, Peer> announcedPeers = new LinkedHashMap<>();
    private final Map<Long, Peer> movedPeers = new HashMap<>();

    /**
     * The peers whose announcement is that of the running process. Each has the ticks that remain
     * to connect to it, or 0 once it is connected. A peer may restart with other URLs.
     */
    private final Map<Long, Integer> liveAnnouncements = new ConcurrentHashMap<>();

    /** The last tick at which each peer was dialed at a URL at which it is not expected. */
    private final Map<Long, Long> lastUnexpectedDialTicks = new HashMap<>();

    private long ticks;

    /**
     * Creates a registry without peers.
     *
     * @param automatic whether automatic membership {@linkplain #locate locates} the voters
     */
    public PeerRegistry(long localId, boolean automatic, StateReader state, Transport transport) {
        this.localId = localId;
        this.automatic = automatic;
        this.state = state;
        this.transport = transport;
    }

    /** Replaces the peers of the member list. Any other peer is kept until it is removed. */
    public void record(List<Peer> peers) {
        recordedPeers.clear();
        peers.forEach(peer -> recordedPeers.put(peer.memberId(), peer));
        movedPeers
                .values()
                .removeIf(moved ->
                        !recordedPeers.containsKey(moved.memberId())
                                || moved.equals(recordedPeers.get(moved.memberId())));
        for (Peer peer : peers) {
            long id = peer.memberId();
            Peer announced = announcedPeers.get(id);
            // It may have been admitted as an unknown peer, while the log was being replayed.
            if (announced != null && !isExpected(announced) && mustBeLocated(id)) remove(id);
            dial(movedPeers.getOrDefault(id, peer));
        }
    }

    /** Drops the peers whose removal this member has applied. */
    public void dropRemovedPeers() {
        recordedPeers.keySet().removeIf(state.membership()::isRemoved);
        dialedPeers.keySet().stream()
                .filter(state.membership()::isRemoved)
                .toList()
                .forEach(this::remove);
    }

    /** Dials a recorded peer at a URL, until that is recorded or the peer is located elsewhere. */
    public void locate(long id, String url) {
        Peer recorded = recordedPeers.get(id);
        if (recorded == null) return;
        if (!recorded.urls().contains(url)) {
            var moved = new Peer(id, List.of(url));
            movedPeers.put(id, moved);
            dial(moved);
        } else if (movedPeers.remove(id) != null) {
            dial(recorded);
        }
    }

    /**
     * Implements the table of this class for a member that has not been removed.
     *
     * @return empty if it is admitted, and otherwise the peer that has its ID
     */
    public Optional<Peer> admit(Peer from) {
        long id = from.memberId();
        if (mayBeCopy(from)) return Optional.of(expected(id).orElseThrow());
        Peer previous = announcedPeers.get(id);
        // Closes the connections of a copy that was admitted while the original was absent.
        if (previous != null && !previous.equals(from) && !isExpected(previous)) remove(id);
        if (!isDialed(id)) {
            if (!isRecorded(id)) makeRoomForUnknownPeer();
            dial(expected(id).orElse(from));
        }
        announcedPeers.put(id, from);
        liveAnnouncements.put(id, CONNECT_TICKS);
        return Optional.empty();
    }

    private boolean mayBeCopy(Peer from) {
        long id = from.memberId();
        if (!isRecorded(id) || isExpected(from)) return false;
        Peer previous = announcedPeers.get(id);
        return mustBeLocated(id)
                || (previous != null
                        && isExpected(previous)
                        && liveAnnouncements.containsKey(id)
                        && isConnected(id));
    }

    private boolean mustBeLocated(long id) {
        return automatic
                && state.membership().members().stream()
                        .anyMatch(member -> member.id() == id && !member.learner());
    }

    /** Returns a recorded peer with the URLs to dial first. */
    private Optional<Peer> expected(long id) {
        return Optional.ofNullable(recordedPeers.get(id))
                .map(peer -> movedPeers.getOrDefault(id, peer));
    }

    private boolean isExpected(Peer announced) {
        return Stream.of(recordedPeers, movedPeers)
                .flatMap(peers -> Stream.ofNullable(peers.get(announced.memberId())))
                .anyMatch(peer -> !Collections.disjoint(peer.urls(), announced.urls()));
    }

    /** Called at each Raft tick. */
    public void tick() {
        liveAnnouncements.replaceAll((id, remaining) -> isConnected(id) ? 0 : remaining - 1);
        liveAnnouncements.values().removeIf(remaining -> remaining < 0);
        if (++ticks % CONNECT_TICKS != 0) return;
        for (long id : announcedPeers.keySet()) {
            if (!isConnected(id)) addAnnouncedUrls(id);
        }
    }

    /** Notes a lost connection, which may be replaced before the next tick. Thread-safe. */
    public void onUnreachable(long id) {
        if (!isConnected(id)) liveAnnouncements.remove(id, 0);
    }

    /**
     * Adds the URLs that a peer has announced to the URLs that are dialed.
     *
     * <p>The state store lags behind the cluster after a restart or during a join, so it may record
     * a URL that the peer no longer uses. Without the announced URLs, this member could never
     * respond to that peer, and would never receive the entry that updates the URL.
     */
    public void addAnnouncedUrls(long id) {
        Peer peer = announcedPeers.get(id);
        if (peer == null
                || movedPeers.containsKey(id)
                || requireNonNull(dialedPeers.get(id)).urls().containsAll(peer.urls())) {
            return;
        }
        var urls = new LinkedHashSet<>(recordedPeers.getOrDefault(id, peer).urls());
        urls.addAll(peer.urls());
        dial(new Peer(id, List.copyOf(urls)));
    }

    /**
     * Stops dialing a recorded peer at URLs that it has only announced.
     *
     * @return whether a response to a dial may have come from such a URL
     */
    public boolean dropAnnouncedUrls(long id) {
        if (isDialedUnexpectedly(id)) {
            announcedPeers.remove(id);
            dial(expected(id).orElseThrow());
        }
        Long lastTick = lastUnexpectedDialTicks.get(id);
        return lastTick != null && ticks - lastTick < CONNECT_TICKS;
    }

    private boolean isDialedUnexpectedly(long id) {
        return isDialed(id)
                && expected(id).filter(peer -> !peer.equals(dialedPeers.get(id))).isPresent();
    }

    /** Returns whether the member list has this peer. */
    public boolean isRecorded(long id) {
        return recordedPeers.containsKey(id);
    }

    /** Returns whether the member list has any peer. */
    public boolean hasRecordedPeers() {
        return !recordedPeers.isEmpty();
    }

    /** Returns whether the transport has this peer. */
    public boolean isDialed(long id) {
        return dialedPeers.containsKey(id);
    }

    /** Returns the number of connected peers. */
    public int connectedCount() {
        return (int) dialedPeers.keySet().stream().filter(this::isConnected).count();
    }

    private boolean isConnected(long id) {
        return transport.connectedSince(id).isPresent();
    }

    private void dial(Peer peer) {
        long id = peer.memberId();
        Peer previous = dialedPeers.get(id);
        if (peer.equals(previous)) return;
        noteUnexpectedDial(id);
        transport.putPeer(peer);
        dialedPeers.put(id, peer);
        LOG.log(
                INFO,
                previous == null ? "added remote peer" : "updated remote peer",
                LogFields.of(
                        "local-member-id", Long.toHexString(localId),
                        "remote-peer-id", Long.toHexString(id),
                        "remote-peer-urls", peer.urls()));
    }

    /** A dial that is in progress may still report a rejection after its URL has been dropped. */
    private void noteUnexpectedDial(long id) {
        lastUnexpectedDialTicks.keySet().retainAll(recordedPeers.keySet());
        if (isDialedUnexpectedly(id)) lastUnexpectedDialTicks.put(id, ticks);
    }

    /** Drops the oldest unknown peer at the limit. If it is a member after all, it reconnects. */
    private void makeRoomForUnknownPeer() {
        var unknownIds = new LinkedHashSet<>(announcedPeers.keySet());
        unknownIds.removeAll(recordedPeers.keySet());
        state.membership().members().forEach(member -> unknownIds.remove(member.id()));
        if (unknownIds.size() >= MAX_UNKNOWN_PEERS) remove(unknownIds.getFirst());
    }

    /** Stops dialing a peer, and closes the connections that it has dialed. */
    private void remove(long id) {
        noteUnexpectedDial(id);
        dialedPeers.remove(id);
        announcedPeers.remove(id);
        liveAnnouncements.remove(id);
        transport.removePeer(id);
        LOG.log(
                INFO,
                "removed remote peer",
                LogFields.of(
                        "local-member-id",
                        Long.toHexString(localId),
                        "removed-remote-peer-id",
                        Long.toHexString(id)));
    }
}
