package io.quorate.engine.server.offline;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.node.apply.LogReplayer;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.Keyspaces;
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

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Copies the data of a member that is not running into a data directory from which a member starts
 * as a cluster of its own (C2-20, UT-10). It has new ids, so that nobody of the old cluster takes
 * it for one of theirs; name and addresses are those of the old member.
 *
 * <p>All that is in the log is taken, whether the others have it or not: what was acknowledged is
 * in it if this member was part of the majority that took it.
 *
 * <p>The copy appears atomically; until then no member starts on the new directory.
 */
public final class MemberBackup {
    /** What belongs to the keys of the v2 API. */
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
     * What to copy where.
     *
     * @param dataDir of the member
     * @param walDir directory of its log when that has a disk of its own
     * @param backupDir data directory to be made, empty or not there yet
     * @param backupWalDir directory for the log of the copy when that shall be elsewhere; likewise
     * @param withV3 whether to copy the keys, leases and users of the v3 API, and not those of the
     *     v2 API alone
     * @param storage settings of the plugins that wrote the data, and where further plugins are
     */
    public record Request(
            Path dataDir,
            Optional<Path> walDir,
            Path backupDir,
            Optional<Path> backupWalDir,
            boolean withV3,
            ServerConfig.Storage storage) {}

    /**
     * What the copy has.
     *
     * @param keys of the v3 API
     * @param index of the last change of the v2 API's
     * @param v3Omitted whether the member has keys of the v3 API that were not asked for
     */
    public record Result(long keys, long index, boolean v3Omitted) {}

    /**
     * Copies.
     *
     * @throws ConfigException for directories that do not fit; nothing was written
     * @throws StorageException.LockedException while the member runs
     * @throws StorageException for damage, or a full disk
     */
    public static Result run(Request request) throws IOException {
        try (var stores = new OfflineStores(request.storage)) {
            return new MemberBackup(request, stores).run();
        }
    }

    private Result run() throws IOException {
        try (var target = StagedDataDirectory.claim(request.backupDir, request.backupWalDir);
                var from = StoppedMember.open(stores, request.dataDir, request.walDir)) {
            DataDirectory staged = target.begin();
            Result result;
            try (RaftLog log = stores.openLog(from.logPlugin(), staged.log());
                    StateStore state = stores.openState(from.statePlugin(), staged.state())) {
                result = copy(from, state, log);
            }
            target.commit();
            return result;
        }
    }

    private Result copy(StoppedMember from, StateStore state, RaftLog log) {
        copy(from.state(), state);
        Result result;
        Member self;
        try (StateMachine machine = StateMachine.open(state)) {
            LogReplayer.replay(from.log(), machine, this::shouldReplay);
            self = self(machine, from.log().identity());
            result = new Result(machine.keyCount(), machine.v2Store().index(), v3Omitted);
        }
        makeSingleMemberCluster(self, state, log);
        return result;
    }

    private void copy(StateStore from, StateStore to) {
        try (ReadView view = from.view();
                SnapshotInstaller installer = to.beginInstall(view.applied())) {
            for (Keyspace keyspace : Keyspaces.ALL) {
                boolean included = request.withV3 || V2_KEYSPACES.contains(keyspace);
                try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                    while (included && cursor.next()) {
                        installer.put(keyspace, cursor.key(), cursor.value());
                    }
                    v3Omitted |= !included && keyspace.equals(Keyspaces.KEY) && cursor.next();
                }
            }
            installer.commit();
        }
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

    private Member self(StateMachine state, LogIdentity identity) {
        return state.members().stream()
                .filter(member -> identity != null && member.id() == identity.memberId())
                .findFirst()
                .orElseThrow(() ->
                        new ConfigException(
                                request.dataDir
                                        + " is of a member that has not joined its cluster, or was"
                                        + " removed from it; back up another member"));
    }

    /** Makes a cluster of one member of the copy. */
    private static void makeSingleMemberCluster(Member old, StateStore state, RaftLog log) {
        long id = MemberIds.member(old.peerUrls(), UUID.randomUUID().toString());
        Member self = new Member(id, old.name(), old.peerUrls(), old.clientUrls(), false);
        WriteBatch batch = new WriteBatch();
        batch.clear(Keyspaces.MEMBERS);
        batch.clear(Keyspaces.MEMBERS_REMOVED);
        byte[] key = Long.toHexString(id).getBytes(StandardCharsets.UTF_8);
        batch.put(Keyspaces.MEMBERS, key, MemberJson.write(self));
        LogPosition position = state.applied();
        log.initialize(new LogIdentity(MemberIds.cluster(List.of(id)), id));
        log.append(List.of(), new HardState(position.term(), 0, 0)).join();
        log.reset(position.index(), position.term());
        state.commit(batch, position, Durability.SYNC).join();
    }
}
