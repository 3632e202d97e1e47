package io.quorate.engine.server;

import io.quorate.api.listener.ConfigException;
import io.quorate.engine.node.MemberIds;
import io.quorate.engine.node.Replay;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.Keyspaces;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.MemberJson;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.Identity;
import io.quorate.spi.storage.Install;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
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
    private static final Set<Keyspace> OF_THE_TREE =
            Set.of(
                    Keyspaces.TREE,
                    Keyspaces.TREE_EVENTS,
                    Keyspaces.CLUSTER,
                    Keyspaces.MEMBERS,
                    Keyspaces.MEMBERS_REMOVED);

    private final Request request;
    private final OfflineStores stores;
    private boolean leftOut;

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
     * @param leftOut whether the member has keys of the v3 API that were not asked for
     */
    public record Result(long keys, long index, boolean leftOut) {}

    /**
     * Copies.
     *
     * @throws ConfigException for directories that do not fit; nothing was written
     * @throws StorageException.Locked while the member runs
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
            Result copied;
            try (RaftLog log = stores.openLog(from.logPlugin(), staged.log());
                    StateStore state = stores.openState(from.statePlugin(), staged.state())) {
                copied = copy(from, state, log);
            }
            target.commit();
            return copied;
        }
    }

    private Result copy(StoppedMember from, StateStore state, RaftLog log) {
        copy(from.state(), state);
        Result copied;
        Member self;
        try (StateMachine machine = StateMachine.open(state)) {
            Replay.run(from.log(), machine, this::isWanted);
            self = self(machine, from.log().identity());
            copied = new Result(machine.keys(), machine.tree().index(), leftOut);
        }
        found(self, state, log);
        return copied;
    }

    private void copy(StateStore from, StateStore to) {
        try (ReadView view = from.view();
                Install install = to.beginInstall(view.applied())) {
            for (Keyspace keyspace : Keyspaces.ALL) {
                boolean wanted = request.withV3 || OF_THE_TREE.contains(keyspace);
                try (Cursor rows = view.cursor(keyspace, null, null, false)) {
                    while (wanted && rows.next()) install.put(keyspace, rows.key(), rows.value());
                    leftOut |= !wanted && keyspace.equals(Keyspaces.KEY) && rows.next();
                }
            }
            install.commit();
        }
    }

    private boolean isWanted(Command command) {
        boolean wanted =
                switch (command) {
                    case Command.TreeChange _,
                            Command.ClusterVersion _,
                            Command.MemberAdd _,
                            Command.MemberAttributes _,
                            Command.MemberPromote _,
                            Command.MemberRemove _,
                            Command.MemberUpdate _ ->
                            true;
                    default -> request.withV3;
                };
        leftOut |= !wanted;
        return wanted;
    }

    private Member self(StateMachine state, Identity identity) {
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
    private static void found(Member old, StateStore state, RaftLog log) {
        long id = MemberIds.member(old.peerUrls(), UUID.randomUUID().toString());
        Member self = new Member(id, old.name(), old.peerUrls(), old.clientUrls(), false);
        WriteBatch batch = new WriteBatch();
        batch.clear(Keyspaces.MEMBERS);
        batch.clear(Keyspaces.MEMBERS_REMOVED);
        byte[] key = Long.toHexString(id).getBytes(StandardCharsets.UTF_8);
        batch.put(Keyspaces.MEMBERS, key, MemberJson.write(self));
        Applied at = state.applied();
        log.initialize(new Identity(MemberIds.cluster(List.of(id)), id));
        log.append(List.of(), new HardState(at.term(), 0, 0)).join();
        log.reset(at.index(), at.term());
        state.commit(batch, at, Durability.FORCE).join();
    }
}
