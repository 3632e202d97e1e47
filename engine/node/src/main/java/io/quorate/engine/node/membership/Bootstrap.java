package io.quorate.engine.node.membership;

import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.SiteSettings.REPLICA;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import com.google.protobuf.ByteString;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.codec.ConfStates;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.raft.BootstrapPeer;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * The initial state of a member: either a new cluster from the configuration, or the log and state
 * of a previous run. Rejects a log and a state store that do not match.
 *
 * @param identity the cluster and member IDs
 * @param bootstrapPeers the initial members of a new cluster, with the context of each ConfChange;
 *     empty otherwise
 * @param conf the configuration at the applied index of the state store
 * @param initialPeers the members to connect to first. On a restart these are the members in the
 *     state store, which may be none; replaying the log adds the others
 */
public record Bootstrap(
        LogIdentity identity,
        List<BootstrapPeer> bootstrapPeers,
        ConfState conf,
        List<Member> initialPeers) {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /**
     * Bootstraps a new cluster, joins an existing one, or recovers after a restart.
     *
     * @param state the state machine as it was opened
     * @throws IllegalArgumentException if the configuration is invalid or does not match the data
     * @throws StorageException if the log or the state store is unusable
     */
    public static Bootstrap of(
            NodeConfig config, ClusterEnvironment cluster, RaftLog log, StateReader state) {
        // Checked before the first write, so that the directory is still empty when the
        // configuration is corrected.
        if (log.identity() == null) {
            checkTransportConfigured(config, cluster);
        }
        if (!FirstStartValidator.isFirstStart(log, state.applied())) {
            return restart(log, state);
        }
        // A new log must not inherit the identity of the data that it replaces.
        if (log.identity() == null && !cluster.identityStore().read().isEmpty()) {
            cluster.timelineStore().write(ByteString.EMPTY);
            cluster.identityStore().write(ByteString.EMPTY);
        }
        return cluster.clusterToJoin()
                .map(existingCluster -> join(config, existingCluster, log))
                .orElseGet(() -> newCluster(config, log));
    }

    private static void checkTransportConfigured(NodeConfig config, ClusterEnvironment cluster) {
        int memberCount = config.initialCluster().size();
        if (memberCount > 1 && cluster.transportFactory().isEmpty()) {
            throw new IllegalArgumentException(
                    "the initial cluster has "
                            + memberCount
                            + " members, but this member has no peer transport; configure one, or"
                            + " list only this member in the initial cluster");
        }
    }

    /** A joining member starts empty and receives all data from the leader. */
    private static Bootstrap join(NodeConfig config, ExistingCluster existingCluster, RaftLog log) {
        List<String> ownUrls = config.peerUrls().stream().sorted().toList();
        Member self =
                existingCluster.members().stream()
                        .filter(member ->
                                member.peerUrls().stream().sorted().toList().equals(ownUrls))
                        .findFirst()
                        .orElseThrow(() ->
                                new IllegalArgumentException(
                                        "no member of the existing cluster has the peer URLs "
                                                + ownUrls
                                                + "; run \"etcdctl member add"
                                                + (config.get(REPLICA) ? " --learner" : "")
                                                + "\" before starting this member"));
        LogIdentity identity = new LogIdentity(existingCluster.clusterId(), self.id());
        persistIdentity(log, identity);
        LOG.log(INFO, "joining existing cluster", logFields(identity));
        return new Bootstrap(identity, List.of(), ConfState.EMPTY, existingCluster.members());
    }

    /**
     * Stores the identity, or verifies the stored one. A crash before the first log batch leaves
     * only the identity, and the next start resumes here.
     */
    private static void persistIdentity(RaftLog log, LogIdentity identity) {
        if (log.identity() == null) {
            log.initialize(identity);
        } else if (!log.identity().equals(identity)) {
            throw new IllegalArgumentException(
                    "the data directory belongs to %s, but the configuration describes %s; use the"
                                    .formatted(describe(log.identity()), describe(identity))
                            + " original initial cluster and token, or an empty data directory");
        }
    }

    private static Map<String, Object> logFields(LogIdentity identity) {
        return LogFields.of(
                "local-member-id",
                Long.toHexString(identity.memberId()),
                "cluster-id",
                Long.toHexString(identity.clusterId()));
    }

    /** Returns the initial members of a new cluster, sorted by ID. */
    public static List<Member> initialMembers(NodeConfig config) {
        return MemberIds.initialMembers(config.initialCluster(), config.clusterToken());
    }

    private static Bootstrap newCluster(NodeConfig config, RaftLog log) {
        List<Member> members = initialMembers(config);
        LogIdentity identity = identity(config, members);
        persistIdentity(log, identity);
        LOG.log(INFO, "starting local member", logFields(identity));
        List<BootstrapPeer> peers =
                members.stream().map(m -> new BootstrapPeer(m.id(), MemberJson.write(m))).toList();
        return new Bootstrap(identity, peers, ConfState.EMPTY, members);
    }

    private static LogIdentity identity(NodeConfig config, List<Member> members) {
        Set<Long> memberIds = new HashSet<>();
        for (Member member : members) {
            if (!memberIds.add(member.id())) {
                throw new IllegalArgumentException(
                        "two members of the initial cluster have the peer URLs "
                                + member.peerUrls()
                                + "; peer URLs must be unique");
            }
        }
        // Match by URL first: a member that bootstraps from addresses alone does not know the
        // names.
        List<String> ownUrls = config.peerUrls().stream().sorted().toList();
        Member self =
                members.stream()
                        .filter(member -> member.peerUrls().equals(ownUrls))
                        .findFirst()
                        .or(() ->
                                members.stream()
                                        .filter(member -> member.name().equals(config.get(NAME)))
                                        .findFirst())
                        .orElseThrow(() ->
                                new IllegalArgumentException(
                                        "couldn't find local name \""
                                                + config.get(NAME)
                                                + "\" in the initial cluster"
                                                + " configuration"));
        return new LogIdentity(MemberIds.clusterId(memberIds), self.id());
    }

    private static Bootstrap restart(RaftLog log, StateReader state) {
        LogIdentity identity = recover(log, state);
        List<Member> members = state.membership().members();
        LOG.log(
                INFO,
                "restarting local member",
                LogFields.of(
                        "cluster-id",
                        Long.toHexString(identity.clusterId()),
                        "local-member-id",
                        Long.toHexString(identity.memberId()),
                        "commit-index",
                        Math.max(log.hardState().commit(), state.applied().index())));
        return new Bootstrap(identity, List.of(), ConfStates.of(members), members);
    }

    /**
     * Checks that a used log and a state store belong together, and completes a snapshot
     * installation that a crash interrupted. On return, the log continues the state.
     *
     * @return the identity of the member
     * @throws StorageException.CorruptionException if the two do not match
     * @throws StorageException.IncompatibleFormatException if the state has no protocol version
     */
    public static LogIdentity recover(RaftLog log, StateReader state) {
        LogPosition applied = state.applied();
        List<Member> members = state.membership().members();
        LogIdentity identity = log.identity();
        if (identity == null) {
            throw corruptionError(
                    "the state store is at index %d, but the Raft log is empty; restore the log"
                            + " directory of this member, or restore from a snapshot",
                    applied.index());
        }
        if (applied.index() > 0 && state.meta(ClusterProtocol.META_KEY) == null) {
            // Only version 1 stored no record.
            throw new StorageException.IncompatibleFormatException(
                    ClusterProtocol.unsupportedMessage(1));
        }
        // Checked before the log is reset, so that another member's state store cannot destroy
        // entries. A removed member may start once more, to report its removal.
        if (!members.isEmpty()
                && !isCurrentOrRemovedMember(state, identity.memberId())
                && !mayPrecedeOwnAddition(log, state, identity.memberId())) {
            throw corruptionError(
                    "the log belongs to %s, which is not a member in the state store at index %d;"
                            + " use the log and state store of the same member, or replace this"
                            + " member",
                    describe(identity), applied.index());
        }
        if (applied.index() > log.lastIndex() || isSupersededBySnapshot(log, applied)) {
            // A crash occurred between installing a snapshot and resetting the log.
            LOG.log(
                    WARNING,
                    "the state store is ahead of the log; resetting the log to the applied index",
                    LogFields.of("state-index", applied.index(), "log-index", log.lastIndex()));
            log.reset(applied.index(), applied.term());
        }
        checkLogContinuesState(log, applied);
        return identity;
    }

    /**
     * Returns whether a state store that does not list this member can nevertheless belong to it.
     *
     * <p>A member that joins applies the cluster's log from the beginning, and its state store can
     * be flushed at any index before the entry that adds the member. That entry may not even be in
     * its log yet. The state store is therefore rejected only if the log proves that it belongs to
     * another member.
     */
    private static boolean mayPrecedeOwnAddition(RaftLog log, StateReader state, long memberId) {
        LogPosition applied = state.applied();
        // Only a snapshot puts the state store ahead of the log, and a snapshot lists its receiver.
        if (applied.index() > log.lastIndex() || isSupersededBySnapshot(log, applied)) {
            return false;
        }
        if (log.baseIndex() == 0
                && addedMemberIds(log, 1, 1)
                        .anyMatch(
                                firstMemberId -> !isCurrentOrRemovedMember(state, firstMemberId))) {
            return false;
        }
        // A member campaigns only after it has applied its own addition.
        return log.hardState().vote() != memberId
                || addedMemberIds(
                                log,
                                Math.max(applied.index(), log.baseIndex()) + 1,
                                log.lastIndex())
                        .anyMatch(id -> id == memberId);
    }

    /** Returns the IDs of the members that the entries in {@code [first, last]} add. */
    private static LongStream addedMemberIds(RaftLog log, long firstIndex, long lastIndex) {
        return MembershipChangeCodec.readChanges(log, firstIndex, lastIndex).stream()
                .filter(Command.MemberAdd.class::isInstance)
                .mapToLong(change -> ((Command.MemberAdd) change).member().id());
    }

    /** Tests whether the state store lists a member, as current or as removed. */
    private static boolean isCurrentOrRemovedMember(StateReader state, long memberId) {
        return state.membership().isRemoved(memberId)
                || state.membership().members().stream()
                        .anyMatch(member -> member.id() == memberId);
    }

    /**
     * Returns whether the log has a different, uncommitted entry at the applied index. The state
     * store then comes from a snapshot, and the log reset was interrupted.
     */
    private static boolean isSupersededBySnapshot(RaftLog log, LogPosition applied) {
        return applied.index() > log.baseIndex()
                && applied.index() > log.hardState().commit()
                && log.term(applied.index()) != applied.term();
    }

    /** Verifies that the log contains the applied index, with the same term. */
    private static void checkLogContinuesState(RaftLog log, LogPosition applied) {
        if (applied.index() < log.baseIndex()) {
            throw corruptionError(
                    "the state store is at index %d, but the log starts after index %d, so entries"
                            + " are missing; restore the log and state store from the same backup,"
                            + " or replace this member",
                    applied.index(), log.baseIndex());
        }
        long term = log.term(applied.index());
        if (term != applied.term()) {
            throw corruptionError(
                    "the state store is at index %d with term %d, but the log has term %d at that"
                            + " index; use the log and state store of the same member",
                    applied.index(), applied.term(), term);
        }
    }

    private static StorageException.CorruptionException corruptionError(
            String format, Object... args) {
        return new StorageException.CorruptionException(format.formatted(args), null);
    }

    private static String describe(LogIdentity identity) {
        return "member %x of cluster %x".formatted(identity.memberId(), identity.clusterId());
    }
}
