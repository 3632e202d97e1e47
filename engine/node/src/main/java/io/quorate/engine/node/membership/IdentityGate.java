package io.quorate.engine.node.membership;

import static io.quorate.engine.settings.FeatureSettings.FORCE_NEW_CLUSTER;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.SiteSettings.REPLICA;

import static java.lang.System.Logger.Level.WARNING;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.node.codec.IdentityRefusal;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ClusterIdentity.DirectoryId;
import io.quorate.engine.node.membership.ClusterIdentity.Origin;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.state.StateReader;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Keeps a member that has lost its data directory from being taken for its former self (ADR 41).
 * Thread-safe.
 *
 * <p>Every message carries the {@link ClusterIdentity} of its sender. The receiver stores the
 * directories that are new to it before Raft sees the message. If the two disagree about any
 * directory, it drops the message and responds with an {@link IdentityRefusal}. Both sides do so,
 * and safety depends on nothing else. Messages of etcd have no identity and pass.
 *
 * <p>The first matching row decides whether a member that receives a refusal exits:
 *
 * <pre>
 * condition                                                          exits
 * -----------------------------------------------------------------  -----
 * the peer knows no other directory of this member                   no
 * this member knows another directory of the peer                    no
 * this member has nothing from a leader                              yes
 * its directory started empty, and after the one that the peer knows yes
 * otherwise                                                          no
 * </pre>
 *
 * <p>A <em>founder</em>, which is the only member of its initial cluster, knows no peer that it
 * could ask. It {@linkplain #awaitsFormerPeers waits} for the peers of a lost directory to
 * reconnect before it elects itself.
 */
public final class IdentityGate {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** The term of the entries that a bootstrap or a restore writes. Leaders have later terms. */
    private static final long INITIAL_TERM = 1;

    /** Twice the transports' default maximum reconnect delay. */
    private static final Duration FOUNDER_WAIT = Duration.ofSeconds(2);

    /** The peer URLs of a member for development and tests, which starts without that wait. */
    private static final Pattern LOCAL_PLAINTEXT_URL =
            Pattern.compile("unix:.*|http://(localhost|127(\\.\\d+){3}|\\[::1]):\\d+");

    private final long memberId;
    private final boolean automatic;
    private final boolean joinedAsLearner;
    private final NodeConfig config;
    private final IdentityStore store;
    private final StateReader state;
    private final DirectoryId ownDirectory;
    private final boolean startedWithoutEntries;

    /** The directories to refuse at the next tick, by member ID. */
    private final Map<Long, DirectoryId> refusals = new ConcurrentHashMap<>();

    /** Serializes changes of the identity. Messages that change nothing do not wait for it. */
    private final ReentrantLock lock = new ReentrantLock();

    /** The remaining ticks of a founder's wait. */
    private final AtomicLong waitTicks = new AtomicLong();

    private volatile ClusterIdentity identity;
    private volatile boolean unsaved;

    /** The peer that has shown this member's directory to be the wrong one, or 0. */
    private volatile long refusedBy;

    /**
     * Loads the identity, and assigns the directory's ID if it has none or starts a new cluster.
     *
     * @param log initialized, and not in use by Raft yet
     * @throws StorageException if the identity cannot be read or written
     */
    public IdentityGate(
            NodeConfig config,
            ClusterEnvironment cluster,
            RaftLog log,
            StateReader state,
            NodeRuntime runtime) {
        this.memberId = requireNonNull(log.identity()).memberId();
        this.automatic = cluster.automatic();
        this.joinedAsLearner =
                cluster.clusterToJoin().stream()
                        .flatMap(existing -> existing.members().stream())
                        .anyMatch(member -> member.id() == memberId && member.learner());
        this.config = config;
        this.store = cluster.identityStore();
        this.state = state;
        this.startedWithoutEntries = log.term(log.lastIndex()) <= INITIAL_TERM;
        ClusterIdentity stored = ClusterIdentity.decode(store.read());
        DirectoryId directory = stored.directoryOf(memberId);
        if (directory == null) {
            Origin origin =
                    !FirstStartValidator.isFirstStart(log, state.applied())
                            ? Origin.IMPORTED
                            : cluster.clusterToJoin().isPresent()
                                    ? Origin.JOINED
                                    : Origin.BOOTSTRAPPED;
            directory =
                    new DirectoryId(
                            runtime.random().nextLong(), runtime.wallClock().millis(), origin);
            stored = ClusterIdentity.of(memberId, directory).merge(restoredData(stored));
            store.write(stored.encoded());
        } else if (config.get(FORCE_NEW_CLUSTER) && state.applied().index() > 0) {
            // The original of a copy keeps the old ID. Being the earlier one, it never yields.
            long createdMillis =
                    Math.max(runtime.wallClock().millis(), directory.createdMillis() + 1);
            directory =
                    new DirectoryId(runtime.random().nextLong(), createdMillis, Origin.IMPORTED);
            stored = ClusterIdentity.of(memberId, directory).merge(stored);
            store.write(stored.encoded());
        }
        this.ownDirectory = directory;
        this.identity = stored;
        if (directory.origin() == Origin.BOOTSTRAPPED
                && !config.peerUrls().stream().allMatch(LOCAL_PLAINTEXT_URL.asMatchPredicate())) {
            waitTicks.set(FOUNDER_WAIT.dividedBy(config.tick()));
        }
    }

    /**
     * Makes a restored member refuse the members that were restored from other data, or not at all.
     * Call it before the member's first start.
     *
     * @throws StorageException if the identity cannot be written
     */
    public static void recordRestoredData(IdentityStore store, long digest) {
        var data = new DirectoryId(digest, 0, Origin.IMPORTED);
        store.write(ClusterIdentity.of(ClusterIdentity.RESTORED_DATA, data).encoded());
    }

    private static ClusterIdentity restoredData(ClusterIdentity stored) {
        DirectoryId data = stored.directoryOf(ClusterIdentity.RESTORED_DATA);
        return data == null
                ? ClusterIdentity.decode(ByteString.EMPTY)
                : ClusterIdentity.of(ClusterIdentity.RESTORED_DATA, data);
    }

    /** Returns whether the result of {@link #check} means that only a restore differs. */
    public static boolean differsInRestoredData(List<Long> conflicts) {
        return conflicts.equals(List.of(ClusterIdentity.RESTORED_DATA));
    }

    /**
     * Returns whether this member must not campaign yet. That holds briefly after the start of a
     * founder that has never been the leader, or whose directory has been in dispute.
     */
    public boolean awaitsFormerPeers() {
        return waitTicks.get() > 0
                && state.membership().members().size() == 1
                && (startedWithoutEntries
                        || identity.listsAny(
                                id -> id != memberId && !state.membership().isRemoved(id)));
    }

    /** Returns the ID of this member. */
    public long memberId() {
        return memberId;
    }

    /** Returns the random part of the ID of a member's data directory, if it is known. */
    public OptionalLong directoryOf(long id) {
        DirectoryId directory = identity.directoryOf(id);
        return directory == null ? OptionalLong.empty() : OptionalLong.of(directory.random());
    }

    /** Restarts the wait, if it is in progress, because an unknown peer has connected. */
    public void extendWait() {
        if (awaitsFormerPeers()) waitTicks.set(FOUNDER_WAIT.dividedBy(config.tick()));
    }

    /** Returns the encoded identity, for an outgoing message or request. */
    public ByteString identity() {
        return identity.encoded();
    }

    /** Returns whether this member runs with automatic membership. */
    public boolean isAutomatic() {
        return automatic;
    }

    /** Returns whether the member list has this member, but none of its configured peer URLs. */
    public boolean isListedElsewhere() {
        return state.membership().members().stream()
                .anyMatch(member ->
                        member.id() == memberId
                                && Collections.disjoint(member.peerUrls(), config.peerUrls()));
    }

    /**
     * Returns whether this member has started without the entries of any leader, and applied none.
     */
    public boolean hasNothingFromLeader() {
        return startedWithoutEntries && state.applied().term() <= INITIAL_TERM;
    }

    /** Returns whether the directory was empty when it got its ID, unlike a restored one. */
    public boolean startedEmpty() {
        return ownDirectory.origin() != Origin.IMPORTED;
    }

    /**
     * Tests whether a peer's identity contradicts this member's, and changes nothing.
     *
     * @throws IllegalArgumentException if the identity is malformed
     */
    public boolean conflictsWith(ByteString peerIdentity) {
        return !identity.conflictsWith(prune(ClusterIdentity.decode(peerIdentity))).isEmpty();
    }

    /**
     * Checks an incoming message. Blocks for an fsync if it lists a directory that is new to this
     * member.
     *
     * @param from the member ID of the connection
     * @return the IDs of the members whose directories are in dispute. Unless it is empty, the
     *     message must be dropped
     * @throws IllegalArgumentException if the identity is malformed
     */
    public List<Long> check(long from, Envelope envelope) {
        ByteString encoded = envelope.identity();
        if (encoded.isEmpty() || encoded.equals(identity.encoded())) return List.of();
        ClusterIdentity peer = prune(ClusterIdentity.decode(encoded));
        List<Long> conflicts = merge(peer);
        DirectoryId sender = peer.directoryOf(from);
        if (conflicts.isEmpty() || sender == null) return conflicts;
        refusals.put(from, sender);
        if (!conflicts.contains(memberId) || conflicts.contains(from)) return conflicts;
        // A founder remembers the peer, in order to wait for it after a restart.
        if (state.membership().members().size() == 1) merge(ClusterIdentity.of(from, sender));
        if (envelope.message() instanceof IdentityRefusal refusal
                && refusal.directoryId() == ownDirectory.random()
                && mustYieldTo(requireNonNull(peer.directoryOf(memberId)))) {
            refusedBy = from;
        }
        return conflicts;
    }

    /** Returns whether another directory of this member takes precedence over its own. */
    private boolean mustYieldTo(DirectoryId other) {
        if (hasNothingFromLeader()) return true;
        return startedEmpty() && ownDirectory.createdMillis() > other.createdMillis();
    }

    private ClusterIdentity prune(ClusterIdentity candidate) {
        return candidate.without(id -> id != memberId && state.membership().isRemoved(id));
    }

    /** Stores the directories that only the peer knows, unless there are conflicts to return. */
    private List<Long> merge(ClusterIdentity peer) {
        while (true) {
            ClusterIdentity current = identity;
            ClusterIdentity own = prune(current);
            List<Long> conflicts = own.conflictsWith(peer);
            ClusterIdentity merged = own.merge(peer);
            if (!conflicts.isEmpty() || merged.encoded().equals(current.encoded())) {
                return conflicts;
            }
            lock.lock();
            try {
                if (identity.encoded().equals(current.encoded())) {
                    save(merged);
                    return List.of();
                }
            } finally {
                lock.unlock();
            }
        }
    }

    /** Replaces the identity, even if it cannot be written: a full disk must not stop a member. */
    private void save(ClusterIdentity next) {
        try {
            store.write(next.encoded());
            unsaved = false;
        } catch (StorageException e) {
            if (!unsaved) {
                LOG.log(
                        WARNING,
                        "failed to save the cluster identity; retrying",
                        LogFields.of("error", String.valueOf(e.getMessage())));
            }
            unsaved = true;
        }
        identity = next;
    }

    /**
     * Sends the pending refusals, and retries a failed write. Called at each Raft tick.
     *
     * @param sender attaches the {@link #identity} to a message, and sends it
     * @param onFailure stops the member if its directory is the wrong one
     */
    public void tick(Consumer<IdentityRefusal> sender, Consumer<Throwable> onFailure) {
        waitTicks.updateAndGet(ticks -> Math.max(0, ticks - 1));
        for (long to : refusals.keySet()) {
            DirectoryId refused = requireNonNull(refusals.remove(to));
            sender.accept(new IdentityRefusal(to, memberId, refused.random()));
        }
        if (unsaved && lock.tryLock()) {
            try {
                save(identity);
            } finally {
                lock.unlock();
            }
        }
        if (refusedBy != 0 && automatic) {
            onFailure.accept(
                    new StorageException.CorruptionException(
                            "member %x has run with another data directory, which member %x knows; it is replaced after a restart"
                                    .formatted(memberId, refusedBy),
                            null));
        } else if (refusedBy != 0) {
            String advice =
                    replacementAdvice(
                            memberId,
                            config.get(NAME),
                            config.peerUrls(),
                            config.get(REPLICA) || joinedAsLearner);
            onFailure.accept(
                    new IllegalStateException(
                            "member %x has run with another data directory, which member %x knows; %s. If the cluster was restored or created anew on purpose, stop and replace member %x instead"
                                    .formatted(memberId, refusedBy, advice, refusedBy)));
        }
    }

    /** Returns the next steps for a member that was started without its data. */
    static String replacementAdvice(
            long memberId, String name, List<String> peerUrls, boolean learner) {
        String steps =
                ("check --data-dir and that its volume is mounted. If the data is lost, run"
                                + " \"etcdctl member remove %x\" and \"etcdctl member add %s"
                                + " --peer-urls=%s%s\", and start this member with an empty data directory"
                                + " and the printed settings")
                        .formatted(
                                memberId,
                                name,
                                String.join(",", peerUrls),
                                learner ? " --learner" : "");
        if (learner) return steps;
        return steps
                + " (with a witness, add it with --learner, and then promote it). If a majority has"
                + " lost its data, replace the removal by one start of an intact member with"
                + " --force-new-cluster";
    }
}
