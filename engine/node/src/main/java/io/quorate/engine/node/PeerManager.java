package io.quorate.engine.node;

import static java.lang.System.Logger.Level.WARNING;
import static java.util.Objects.requireNonNull;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.node.codec.IdentityRefusal;
import io.quorate.engine.node.codec.PeerCall;
import io.quorate.engine.node.codec.PeerMessage;
import io.quorate.engine.node.codec.RaftMessage;
import io.quorate.engine.node.codec.RaftMessageCodec;
import io.quorate.engine.node.codec.TimelineNotice;
import io.quorate.engine.node.membership.IdentityGate;
import io.quorate.engine.node.metrics.AppendStatistics;
import io.quorate.engine.node.peer.PeerHandler;
import io.quorate.engine.node.peer.PeerRegistry;
import io.quorate.engine.node.peer.PeerRoles;
import io.quorate.engine.node.peer.VoterConnections;
import io.quorate.engine.node.proposal.ProposalValidator;
import io.quorate.engine.node.protocol.ProtocolGate;
import io.quorate.engine.node.raft.PeerSender;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.witness.TimelineGate;
import io.quorate.engine.raft.PeerMessageValidator;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.Transport;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Keeps the transport's peers in sync with the cluster membership, and passes messages between the
 * transport and the Raft loop.
 *
 * <p>Removed members are rejected with a reason. The {@link PeerRegistry} decides about the others.
 */
final class PeerManager implements PeerSender, AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /**
     * Bounds {@link #lastWarnings}, because any client of the peer port can claim arbitrary member
     * IDs.
     */
    private static final int MAX_LOGGED_PEERS = 256;

    /** Ticks for which a peer's list of connected voters is used; it sends one at each tick. */
    private static final int VOTER_LIST_TICKS = 20;

    /**
     * How many connection attempts in a row must find another member before that is a warning. With
     * the default backoff, they take longer than a DNS cache usually keeps an old address.
     */
    private static final int MISMATCHES_BEFORE_WARNING = 90;

    private static final String ETCD_PEER_WARNING =
            "peer runs etcd and cannot follow the cluster protocol version; restart a member with --transport=rafthttp";

    /** The decoding overhead of a batch that every connection may have at the same time. */
    private static final long MAX_CONCURRENT_OVERHEAD_BYTES = 128 << 10;

    /** The size of a forwarded entry that every connection may validate at the same time. */
    private static final int MAX_CONCURRENT_PROPOSAL_BYTES = 4 << 10;

    private final long localId;
    private final StateReader state;

    private final Consumer<RaftEvent> raftEventSink;
    private final ShutdownCoordinator shutdown;
    private final ProtocolGate gate;
    private final IdentityGate identityGate;
    private final TimelineGate timelines;
    private final SnapshotTransfers snapshots;
    private final AppendStatistics appendStatistics;

    private final VoterConnections voterConnections;
    private final PeerRoles roles;
    private final BiConsumer<Long, PeerCall> callHandler;
    private final Transport transport;

    // Encoded messages awaiting the next flush, by member ID. Confined to the Raft thread.
    private final Map<Long, List<byte[]>> unsentMessages = new LinkedHashMap<>();

    // Guarded by this.
    private final PeerRegistry registry;
    // Guarded by this: the attempts that have found another member since a peer was last connected.
    private final Map<Long, Integer> mismatchCounts = new HashMap<>();

    /** Admits one thread at a time to decoding that needs much more memory than its input. */
    private final ReentrantLock largeDecodeLock = new ReentrantLock(/* fair= */ true);

    // The last warning per peer, so that repeated rejections are logged once.
    private final Map<Long, String> lastWarnings = new ConcurrentHashMap<>();

    /**
     * Opens the transport.
     *
     * @param raftEventSink receives the incoming messages
     * @param shutdown notified, possibly repeatedly, when a peer reports that this member was
     *     removed, and if the data directory is not that of this member
     * @param callHandler gets each call, and the member ID of its connection
     * @param transportOpener opens the transport, given the handler of its callbacks
     */
    PeerManager(
            StateReader state,
            Consumer<RaftEvent> raftEventSink,
            ShutdownCoordinator shutdown,
            ProtocolGate gate,
            IdentityGate identityGate,
            TimelineGate timelines,
            PeerRoles roles,
            BiConsumer<Long, PeerCall> callHandler,
            SnapshotTransfers snapshots,
            AppendStatistics appendStatistics,
            Function<PeerHandler, Transport> transportOpener) {
        this.localId = identityGate.memberId();
        this.state = state;
        this.raftEventSink = raftEventSink;
        this.shutdown = shutdown;
        this.gate = gate;
        this.identityGate = identityGate;
        this.timelines = timelines;
        this.roles = roles;
        this.callHandler = callHandler;
        this.snapshots = snapshots;
        this.appendStatistics = appendStatistics;
        this.voterConnections = new VoterConnections(localId, VOTER_LIST_TICKS, this::isConnected);
        // Peers can connect as soon as the transport is open. The lock blocks their threads until
        // the transport field is assigned.
        synchronized (this) {
            this.transport = transportOpener.apply(new InboundHandler());
            this.registry = new PeerRegistry(localId, identityGate.isAutomatic(), state, transport);
        }
    }

    /** Sets the peers to the given members, excluding this one, and drops removed members. */
    synchronized void updatePeers(List<Member> members) {
        registry.dropRemovedPeers();
        // A member that joins replays the lists from before its addition. If its cluster was forced
        // from
        // a copy, those name the members of the original.
        if (members.stream().noneMatch(member -> member.id() == localId)) return;
        List<Peer> peers = new ArrayList<>();
        for (Member member : members) {
            if (member.peerUrls().stream().allMatch(url -> MemberUrl.tryParse(url).isEmpty())) {
                // Keep using the member's previous or announced address. Otherwise a running voter
                // would be cut off, and the update that corrects its URL might not reach a quorum.
                warnOnce(
                        member.id(),
                        "member has no valid peer URL; correct it with \"etcdctl member update\"");
            } else if (member.id() != localId) {
                peers.add(new Peer(member.id(), member.peerUrls()));
            }
        }
        registry.record(peers);
    }

    /** See {@link PeerRegistry#locate}. */
    synchronized void locate(long id, String url) {
        registry.locate(id, url);
    }

    /** Called at each Raft tick. */
    void tick() {
        identityGate.tick(this::sendNow, shutdown::fail);
        timelines.pollNotice().filter(notice -> isConnected(notice.to())).ifPresent(this::sendNow);
        voterConnections.tick(
                state.membership().members().stream()
                        .filter(member -> !member.learner())
                        .map(Member::id)
                        .toList());
        checkConnections();
    }

    /** See {@link VoterConnections#missingVoters}. */
    Set<Long> missingVoters() {
        return voterConnections.missingVoters();
    }

    private synchronized void checkConnections() {
        mismatchCounts.keySet().removeIf(id -> !registry.isDialed(id) || isConnected(id));
        registry.tick();
    }

    @Override
    public void send(Message message) {
        Optional<RaftMessage> wrapped = gate.wrap(message).filter(this::isDeliverable);
        if (wrapped.isEmpty()) return;
        byte[] bytes = encode(roles.addTo(voterConnections.addTo(wrapped.get())));
        appendStatistics.sent(message, bytes.length);
        unsentMessages.computeIfAbsent(message.to(), to -> new ArrayList<>()).add(bytes);
    }

    /** Sends a message that is not from Raft. Thread-safe; does not block. */
    void sendNow(PeerMessage message) {
        transport.send(message.to(), encode(message));
    }

    /** Encodes an outgoing message, with this member's cluster identity and timeline. */
    private byte[] encode(PeerMessage message) {
        return RaftMessageCodec.encode(
                new Envelope(message, identityGate.identity(), timelines.idFor(message.to())));
    }

    private boolean isDeliverable(RaftMessage message) {
        if (!gate.isUndeliverable(message)) return true;
        warnOnce(message.to(), ETCD_PEER_WARNING);
        return false;
    }

    @Override
    public void flush() {
        unsentMessages.forEach(transport::sendAll);
        unsentMessages.clear();
    }

    @Override
    public void sendSnapshot(Message message, ReadView view) {
        long to = message.to();
        RaftMessage header = gate.wrapSnapshot(message, ClusterProtocol.load(view).version());
        if (!isDeliverable(header)) {
            view.close();
            raftEventSink.accept(new RaftEvent.SnapshotSent(to, false));
            return;
        }
        // The peer may be connected only because it has dialed this member.
        synchronized (this) {
            registry.addAnnouncedUrls(to);
        }
        snapshots.send(transport, message, encode(header), view);
    }

    /**
     * Returns the {@link System#nanoTime} at which a peer connected, or empty if it is
     * disconnected.
     */
    OptionalLong connectedSince(long id) {
        return transport.connectedSince(id);
    }

    @Override
    public boolean isConnected(long memberId) {
        return connectedSince(memberId).isPresent();
    }

    @Override
    public boolean awaitsFormerPeers() {
        return identityGate.awaitsFormerPeers();
    }

    /** Returns the number of connected peers. */
    synchronized int connectedPeerCount() {
        return registry.connectedCount();
    }

    @Override
    public void close() {
        transport.close();
    }

    /** Logs a warning with additional fields, unless it repeats the last one about this peer. */
    private void warnOnce(long peerId, String warning, Object... keysAndValues) {
        if (lastWarnings.size() > MAX_LOGGED_PEERS) lastWarnings.clear();
        if (warning.equals(lastWarnings.put(peerId, warning))) {
            return;
        }
        var fields = LogFields.of("local-member-id", hex(localId), "remote-peer-id", hex(peerId));
        fields.putAll(LogFields.of(keysAndValues));
        LOG.log(WARNING, warning, fields);
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }

    /** Handles the callbacks of the transport. */
    private final class InboundHandler implements PeerHandler {
        @Override
        public Optional<RejectionReason> admit(Peer from) {
            if (state.membership().isRemoved(from.memberId())) {
                return Optional.of(RejectionReason.REMOVED);
            }
            Optional<Peer> original;
            synchronized (PeerManager.this) {
                if (!registry.isDialed(from.memberId())) identityGate.extendWait();
                original = registry.admit(from);
            }
            original.ifPresent(peer ->
                    warnOnce(
                            from.memberId(),
                            "refused a member at another peer URL; stop it if it is a copy, or update its peer URL if it has moved",
                            "remote-peer-urls",
                            peer.urls(),
                            "refused-peer-urls",
                            from.urls()));
            return original.map(_ -> RejectionReason.MEMBER_ID_MISMATCH);
        }

        @Override
        public void onMessage(long from, byte[] bytes) {
            onMessages(from, List.of(bytes));
        }

        @Override
        public void onMessages(long from, List<byte[]> encodedMessages) {
            long overhead = 0;
            for (byte[] bytes : encodedMessages) {
                overhead += RaftMessageCodec.decodedOverhead(bytes);
            }
            // The lock is held until the sink has reserved memory for the messages.
            boolean isLarge = overhead > MAX_CONCURRENT_OVERHEAD_BYTES;
            if (isLarge) largeDecodeLock.lock();
            try {
                List<Message> messages = new ArrayList<>(encodedMessages.size());
                for (byte[] bytes : encodedMessages) decodeInto(from, bytes, messages);
                if (!messages.isEmpty()) raftEventSink.accept(new RaftEvent.Step(messages));
            } finally {
                if (isLarge) largeDecodeLock.unlock();
            }
        }

        private Optional<String> rejectionReason(Entry entry) {
            if (entry.data().length <= MAX_CONCURRENT_PROPOSAL_BYTES) {
                return ProposalValidator.rejectionReason(entry, state);
            }
            largeDecodeLock.lock();
            try {
                return ProposalValidator.rejectionReason(entry, state);
            } finally {
                largeDecodeLock.unlock();
            }
        }

        /** Returns whether the sender agrees with this member about every data directory. */
        private boolean hasSameIdentity(long from, Envelope envelope) {
            List<Long> conflicts = identityGate.check(from, envelope);
            if (conflicts.isEmpty()) return true;
            if (IdentityGate.differsInRestoredData(conflicts)) {
                warnOnce(
                        from,
                        "ignoring a peer that has started from other data",
                        "reason",
                        "all members must be restored from the same snapshot; restore or replace the members that differ");
                return false;
            }
            warnOnce(
                    from,
                    "ignoring a peer that knows a member by another data directory; replace the"
                            + " members that lost their data or were left out of a restore",
                    "disputed-member-ids",
                    conflicts.stream().map(PeerManager::hex).toList());
            return false;
        }

        private void decodeInto(long from, byte[] bytes, List<Message> target) {
            try {
                Envelope envelope = RaftMessageCodec.decodeEnvelope(bytes);
                if (!hasSameIdentity(from, envelope) || !timelines.admit(from, envelope)) return;
                switch (envelope.message()) {
                    case RaftMessage raft -> addRaftMessage(from, raft, bytes.length, target);
                    case PeerCall call -> callHandler.accept(from, call);
                    case TimelineNotice notice -> timelines.onNotice(from, notice);
                    // The identity check acts on a refusal. One that passes it is obsolete.
                    case IdentityRefusal _ -> {}
                }
            } catch (IllegalArgumentException e) {
                warnOnce(from, "dropped an invalid or unknown Raft message: " + e.getMessage());
            }
        }

        private void addRaftMessage(long from, RaftMessage raft, int size, List<Message> target) {
            Message message = raft.message();
            PeerMessageValidator.validate(message, false);
            if (message.to() != localId) return;
            if (!gate.accept(from, raft)) {
                warnOnce(
                        from,
                        "dropped a forwarded proposal that the etcd members of the cluster cannot apply");
                return;
            }
            voterConnections.onReceived(from, raft);
            roles.onReceived(from, raft);
            appendStatistics.received(message, size);
            if (message.type() == MessageType.PROP) {
                addValidProposalEntries(from, message, target);
            } else target.add(message);
        }

        /** Drops the invalid entries of a forwarded proposal; their clients time out. */
        private void addValidProposalEntries(long from, Message proposal, List<Message> target) {
            List<Entry> validEntries = new ArrayList<>(proposal.entries().size());
            for (Entry entry : proposal.entries()) {
                Optional<String> rejection = rejectionReason(entry);
                if (rejection.isEmpty()) validEntries.add(entry);
                else {
                    warnOnce(
                            from,
                            "dropped an invalid forwarded proposal",
                            "error",
                            rejection.get());
                }
            }
            if (!validEntries.isEmpty()) target.add(proposal.withEntries(validEntries));
        }

        @Override
        public void onSnapshot(long from, byte[] header, InputStream body) throws IOException {
            try {
                receiveSnapshot(from, header, body).join();
            } catch (CompletionException e) {
                throw new IOException(String.valueOf(requireNonNull(e.getCause()).getMessage()), e);
            }
        }

        @Override
        public CompletableFuture<Void> receiveSnapshot(long from, byte[] header, InputStream body)
                throws IOException {
            return snapshots.receive(from, () -> decodeSnapshotHeader(from, header), body);
        }

        private Message decodeSnapshotHeader(long from, byte[] header) throws IOException {
            try {
                Envelope envelope = RaftMessageCodec.decodeEnvelope(header);
                if (!hasSameIdentity(from, envelope)) {
                    throw new IOException("the snapshot is from a cluster with another identity");
                }
                if (!timelines.admit(from, envelope)) {
                    throw new IOException("the snapshot is from another timeline");
                }
                if (!(envelope.message() instanceof RaftMessage raft)) {
                    throw new IOException("the snapshot header is not a Raft message");
                }
                Message message = raft.message();
                PeerMessageValidator.validate(message, true);
                if (message.to() == localId) return message;
                throw new IOException("the snapshot is addressed to another member");
            } catch (IllegalArgumentException e) {
                throw new IOException(e.getMessage(), e);
            }
        }

        @Override
        public void onUnreachable(long to) {
            registry.onUnreachable(to);
            appendStatistics.recordFailure(to);
            raftEventSink.accept(new RaftEvent.Unreachable(to));
        }

        @Override
        public void onPeerDown(long memberId) {
            if (gate.toleratesEarlyElection(memberId)) {
                raftEventSink.accept(new RaftEvent.PeerDown(memberId));
            }
        }

        @Override
        public void onRejected(long memberId, RejectionReason reason, String explanation) {
            if (reason == RejectionReason.CLUSTER_ID_MISMATCH) {
                // etcd logs different messages on the dialing side and on the accepting side.
                boolean isRegisteredPeer;
                synchronized (PeerManager.this) {
                    isRegisteredPeer = registry.isDialed(memberId);
                }
                if (isRegisteredPeer) {
                    // Deployment scripts match the whole error field.
                    warnOnce(
                            memberId,
                            "request sent was ignored by remote peer due to cluster ID mismatch",
                            "error",
                            "cluster ID mismatch",
                            "reason",
                            explanation);
                } else {
                    warnOnce(memberId, "request cluster ID mismatch", "error", explanation);
                }
            } else if (reason == RejectionReason.MEMBER_ID_MISMATCH) {
                onMemberIdMismatch(memberId, explanation);
            } else if (reason != RejectionReason.OTHER_TRANSPORT
                    || !state.membership().isRemoved(memberId)) {
                // The address of a member that has just been removed may already be its
                // successor's.
                warnOnce(memberId, explanation);
            }
            if (reason == RejectionReason.REMOVED && mayReportRemoval(memberId)) {
                shutdown.onRemoved();
            }
        }

        /**
         * Warns only if the mismatch persists, or this member may be a copy. It is normal while a
         * DNS cache holds an old address.
         */
        private void onMemberIdMismatch(long peerId, String explanation) {
            int count;
            synchronized (PeerManager.this) {
                if (!registry.isDialed(peerId)) return;
                count = mismatchCounts.merge(peerId, 1, Integer::sum);
            }
            if (identityGate.isListedElsewhere() && connectedPeerCount() == 0) {
                warnOnce(
                        peerId,
                        "the member list has another peer URL for this member; if it is a copy, stop it, and see docs/operations/staging-copy.md",
                        "error",
                        explanation);
            } else if (count == MISMATCHES_BEFORE_WARNING) {
                warnOnce(peerId, explanation);
            }
        }

        /**
         * A copy that was started with {@code --force-new-cluster} also reports its former peers as
         * removed, so a report must come from a URL in the member list. Only a member that may have
         * lost its data yields to an unknown one.
         */
        private boolean mayReportRemoval(long peerId) {
            if (state.membership().isRemoved(peerId)) return false;
            synchronized (PeerManager.this) {
                if (registry.isRecorded(peerId)) return !registry.dropAnnouncedUrls(peerId);
                return identityGate.startedEmpty()
                        && (identityGate.hasNothingFromLeader() || !registry.hasRecordedPeers());
            }
        }
    }
}
