package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.node.apply.LogReplayer;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.Ownership;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.state.schema.PartialRevision;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Copies the data of a stopped member to a new data directory, which starts as a single-member
 * cluster. The copy has new cluster and member IDs, so that it cannot rejoin the old cluster, but
 * keeps the member's name and URLs.
 *
 * <p>The whole log is applied, whether or not its entries are committed. An acknowledged write is
 * included if this member was part of the quorum that accepted it.
 *
 * <p>The copy appears atomically; until then, no member can start on the new directory.
 */
public final class MemberBackup {
    /** The keyspaces that a v2-only backup needs. */
    private static final Set<Keyspace> V2_KEYSPACES =
            Set.of(
                    Keyspaces.V2_NODES,
                    Keyspaces.V2_EVENTS,
                    Keyspaces.CLUSTER,
                    Keyspaces.MEMBERS,
                    Keyspaces.MEMBERS_REMOVED);

    private final Request request;
    private final OfflineStores stores;
    private boolean v3Omitted;

    private MemberBackup(Request request, OfflineStores stores) {
        this.request = request;
        this.stores = stores;
    }

    /**
     * The backup parameters.
     *
     * @param dataDir the member's data directory
     * @param walDir its WAL directory, if separate
     * @param backupDir the data directory to create; must be empty or absent
     * @param backupWalDir a separate WAL directory for the copy, if any; must be empty or absent
     * @param withV3 whether to copy the v3 keys, leases and users in addition to the v2 store
     * @param storage the plugin directory and the settings of the plugins that wrote the data
     */
    public record Request(
            Path dataDir,
            Optional<Path> walDir,
            Path backupDir,
            Optional<Path> backupWalDir,
            boolean withV3,
            ServerConfig.Storage storage) {}

    /**
     * A summary of the backup.
     *
     * @param keys the number of v3 keys
     * @param index the index of the last v2 change
     * @param v3Omitted whether the member has v3 data that was not copied
     */
    public record Result(long keys, long index, boolean v3Omitted) {}

    /**
     * Runs the backup.
     *
     * @throws ConfigException if a directory is unsuitable; nothing has been written
     * @throws StorageException.LockedException if the member is running
     * @throws StorageException if the data is corrupt or the disk is full
     */
    public static Result run(Request request) throws IOException {
        try (var stores = new OfflineStores(request.storage)) {
            return new MemberBackup(request, stores).backUp(false);
        }
    }

    /** Like {@link #run}, but applies only the valid prefix of a damaged log. */
    static void runWithLogPrefix(Request request) throws IOException {
        try (var stores = new OfflineStores(request.storage)) {
            new MemberBackup(request, stores).backUp(true);
        }
    }

    private Result backUp(boolean logPrefix) throws IOException {
        var layout = new MemberLayout(request.dataDir, request.walDir);
        try (var target = StagedDataDirectory.acquire(request.backupDir, request.backupWalDir)) {
            // Root does not modify another user's member.
            Optional<Path> copyDir =
                    logPrefix || Ownership.otherOwner(layout).isPresent()
                            ? Optional.of(target.createWorkDirectory())
                            : Optional.empty();
            Result result;
            try (var source =
                    logPrefix
                            ? StoppedMember.openLogPrefix(stores, layout, copyDir.orElseThrow())
                            : StoppedMember.open(stores, layout, copyDir)) {
                DataDirectory staged = target.begin();
                try (RaftLog log = stores.openLog(source.logPlugin(), staged.logDir());
                        StateStore state =
                                stores.openState(source.statePlugin(), staged.stateDir())) {
                    result = copy(source, state, log);
                }
            }
            target.commit();
            return result;
        }
    }

    private Result copy(StoppedMember from, StateStore state, RaftLog log) {
        copy(from.state(), state);
        Result result;
        Member self;
        try (StateWriter stateMachine = StateWriter.open(state)) {
            long lastIndex = lastIndexToReplay(from.log(), stateMachine.applied());
            LogReplayer.replay(from.log(), lastIndex, stateMachine, this::shouldReplay);
            self = findLocalMember(stateMachine, from.log().identity());
            result =
                    new Result(
                            stateMachine.kv().keyCount(),
                            stateMachine.v2Store().index(),
                            v3Omitted);
        }
        makeSingleMemberCluster(self, state, log);
        return result;
    }

    private void copy(StateStore from, StateStore to) {
        try (ReadView view = PartialRevision.hide(from.view());
                SnapshotInstaller installer = to.beginInstall(view.applied())) {
            for (Keyspace keyspace : Keyspaces.ALL) {
                boolean included = request.withV3 || V2_KEYSPACES.contains(keyspace);
                try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                    while (included && cursor.next()) {
                        installer.put(keyspace, cursor.key(), cursor.value());
                    }
                    v3Omitted |= !included && keyspace.equals(Keyspaces.KEY) && cursor.next();
                }
                if (!included && keyspace.equals(Keyspaces.META)) {
                    // The protocol version selects the rules by which the log is replayed.
                    installer.put(
                            keyspace,
                            MetaStore.key(ClusterProtocol.META_KEY),
                            ClusterProtocol.load(view).encode());
                }
            }
            installer.commit();
        }
    }

    /** A log that was copied before the state store may end with entries that were replaced. */
    private static long lastIndexToReplay(RaftLog log, LogPosition applied) {
        long next = applied.index() + 1;
        boolean replaced =
                next > log.baseIndex()
                        && next <= log.lastIndex()
                        && log.term(next) < applied.term();
        return replaced ? applied.index() : log.lastIndex();
    }

    private boolean shouldReplay(Command command) {
        boolean included =
                switch (command) {
                    case Command.V2Write _,
                            Command.ClusterVersion _,
                            Command.MemberAdd _,
                            Command.MemberAttributes _,
                            Command.MemberPromote _,
                            Command.MemberRemove _,
                            Command.MemberUpdate _ ->
                            true;
                    default -> request.withV3;
                };
        v3Omitted |= !included;
        return included;
    }

    private Member findLocalMember(StateWriter state, @Nullable LogIdentity identity) {
        return state.membership().members().stream()
                .filter(member -> identity != null && member.id() == identity.memberId())
                .findFirst()
                .orElseThrow(() ->
                        new ConfigException(
                                request.dataDir
                                        + " belongs to a member that has not joined its cluster or"
                                        + " was removed from it; back up another member"));
    }

    /** Turns the copy into a single-member cluster with new IDs. */
    private static void makeSingleMemberCluster(Member original, StateStore state, RaftLog log) {
        long id = MemberIds.memberId(original.peerUrls(), UUID.randomUUID().toString());
        Member self =
                new Member(id, original.name(), original.peerUrls(), original.clientUrls(), false);
        WriteBatch batch = new WriteBatch();
        batch.clear(Keyspaces.MEMBERS);
        batch.clear(Keyspaces.MEMBERS_REMOVED);
        byte[] key = Long.toHexString(id).getBytes(StandardCharsets.UTF_8);
        batch.put(Keyspaces.MEMBERS, key, MemberJson.write(self));
        LogPosition position = state.applied();
        log.initialize(new LogIdentity(MemberIds.clusterId(List.of(id)), id));
        log.append(List.of(), new HardState(position.term(), 0, 0)).join();
        log.reset(position.index(), position.term());
        state.commit(batch, position, Durability.SYNC).join();
    }
}
