package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Platform;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.formats.datadir.EtcdWalWriter;
import io.quorate.engine.node.apply.LogReplayer;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.ConfStates;
import io.quorate.engine.node.membership.Bootstrap;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.server.compat.EtcdSnapshotFormat;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.storage.DiskSpace;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.MemberLock;
import io.quorate.engine.server.storage.MemberReplacement;
import io.quorate.engine.server.storage.ProgressLog;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.schema.PartialRevision;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Converts the data directory of a stopped member in place to the format of etcd 3.5 to 3.7.
 *
 * <p>The state store becomes etcd's database and latest snapshot. The member's identity, its hard
 * state and all entries after the applied index go to the WAL, so etcd honors every vote and
 * acknowledgment that the member has sent (Raft paper, figure 2). Uncommitted entries stay
 * uncommitted.
 *
 * <p>{@link MemberReplacement} makes the conversion atomic: after a crash, etcd does not start
 * until the rollback has been run again.
 */
public final class MemberRollback {
    private static final int BUFFER_BYTES = 64 << 10;

    /** An upper bound on the framing of an entry in the WAL. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /** At startup, etcd preallocates the current WAL segment and the next one. */
    private static final long ETCD_STARTUP_BYTES = 2 * EtcdWalWriter.SEGMENT_BYTES;

    private final MemberLayout layout;
    private final OfflineStores stores;
    private final BiConsumer<String, Map<String, Object>> progressLog;

    private MemberRollback(
            MemberLayout layout,
            OfflineStores stores,
            BiConsumer<String, Map<String, Object>> progressLog) {
        this.layout = layout;
        this.stores = stores;
        this.progressLog = progressLog;
    }

    /**
     * The rollback parameters.
     *
     * @param dataDir the member's data directory
     * @param walDir its WAL directory, if separate
     * @param storage the plugin directory and the settings of the plugins that wrote the data
     */
    public record Request(Path dataDir, Optional<Path> walDir, ServerConfig.Storage storage) {}

    /**
     * A summary of the rollback.
     *
     * @param clusterVersion the etcd release that can start on the data, such as {@code 3.6.0};
     *     empty if the cluster has not decided on one
     * @param backups the directories that hold the files in Quorate's format
     */
    public record Result(
            LogIdentity identity, Optional<String> clusterVersion, List<Path> backups) {}

    /** A member whose state and unapplied entries etcd can take over. */
    private record CheckedMember(
            LogIdentity identity, Optional<String> clusterVersion, MemberDescriptor descriptor) {}

    /**
     * Converts the data, or completes an interrupted conversion. After an exception, the member can
     * still run on Quorate.
     *
     * @param progressLog receives progress messages and their fields
     * @return empty if the data is already in etcd's format, or the call only completed an
     *     interrupted conversion
     * @throws ConfigException if the directory holds no member, or the member is not at cluster
     *     protocol version 0
     * @throws StorageException.LockedException if the member is running
     * @throws StorageException if the data is corrupt or there is too little disk space
     */
    @SuppressWarnings("try") // The lock is only held.
    public static Optional<Result> run(
            Request request, BiConsumer<String, Map<String, Object>> progressLog)
            throws IOException {
        var layout = new MemberLayout(request.dataDir, request.walDir);
        try (var stores = new OfflineStores(request.storage);
                var lock = MemberLock.acquire(layout)) {
            if (layout.isEtcdFormat()) return Optional.empty();
            return Optional.of(new MemberRollback(layout, stores, progressLog).run());
        }
    }

    private Result run() throws IOException {
        CheckedMember checked = recoverAndCheck();
        try (var replacement =
                MemberReplacement.begin(layout, MemberReplacement.Kind.ROLLBACK, () -> {})) {
            Path snapDir = replacement.stage(layout.snapDir());
            Path walDir = replacement.stage(layout.walDir());
            try (StoppedMember member = openMember();
                    ReadView view = PartialRevision.hide(member.state().view())) {
                export(checked.identity, member.log(), view, snapDir, walDir);
            }
            List<Path> backups = replacement.commit(checked.descriptor);
            return new Result(checked.identity, checked.clusterVersion, backups);
        }
    }

    private StoppedMember openMember() throws IOException {
        try {
            return StoppedMember.open(stores, layout.dataDir(), layout.configuredWalDir());
        } catch (StorageException.LockedException e) {
            throw new StorageException.LockedException(
                    layout.dataDir() + " is in use by a running member; stop it first");
        }
    }

    /** Recovers from a crash as a starting member would, and checks the protocol version. */
    private CheckedMember recoverAndCheck() throws IOException {
        try (StoppedMember member = openMember();
                StateWriter state = StateWriter.open(member.state())) {
            RaftLog log = member.log();
            if (log.lastIndex() == 0 && state.applied().index() == 0) {
                throw new ConfigException(
                        layout.dataDir()
                                + " has no data, because its member never completed its first"
                                + " start; start etcd on an empty data directory");
            }
            LogIdentity identity = Bootstrap.recover(log, state);
            // The return to version 0 may be committed but not yet applied. The entries after it
            // are left to etcd, which can also apply those that stop a Quorate member.
            long lastIncompatibleIndex = lastIndexThatEtcdCannotApply(log, state.applied());
            long replayIndex = Math.min(lastIncompatibleIndex, log.hardState().commit());
            if (replayIndex > state.applied().index()) {
                LogReplayer.replay(log, replayIndex, state, command -> true);
            }
            if (!state.protocol().isEtcdCompatible()
                    || lastIncompatibleIndex > state.applied().index()) {
                throw new ConfigException(
                        layout.dataDir()
                                + " is not at cluster protocol version 0, which etcd requires;"
                                + " start the member with --transport=rafthttp, wait until its"
                                + " metric quorate_cluster_protocol_version is 0, stop it, and run"
                                + " this command again");
            }
            return new CheckedMember(
                    identity,
                    state.membership().clusterVersion(),
                    new MemberDescriptor(
                            member.logPlugin().name(),
                            member.statePlugin().name(),
                            MemberDescriptor.ETCD_TRANSPORT));
        }
    }

    /** Searches the unapplied entries, and returns 0 if etcd can apply them all. */
    private static long lastIndexThatEtcdCannotApply(RaftLog log, LogPosition applied) {
        long index = 0;
        for (List<LogEntry> chunk : new LogChunks(log, applied.index())) {
            for (LogEntry entry : chunk) {
                if (entry.type() == EntryType.NORMAL.ordinal()
                        && CommandCodec.requiredProtocol(entry.data()) != ClusterProtocol.ETCD) {
                    index = entry.index();
                }
            }
        }
        return index;
    }

    private void export(LogIdentity identity, RaftLog log, ReadView view, Path snapDir, Path walDir)
            throws IOException {
        LogPosition applied = view.applied();
        Path databaseFile = snapDir.resolve(MemberLayout.ETCD_DATABASE);
        BoltWriter database = EtcdSnapshotFormat.planDatabase(view);
        byte[] v2Store = new EtcdSnapshotFormat(databaseFile, MemoryBudget.ofMaxHeap()).data(view);
        long logBytes = 0;
        for (List<LogEntry> chunk : new LogChunks(log, applied.index())) {
            logBytes += sizeInWal(chunk);
        }
        DiskSpace.require(
                "the rollback",
                Map.of(
                        snapDir, database.sizeInBytes() + v2Store.length,
                        walDir, logBytes + ETCD_STARTUP_BYTES));

        var progress =
                new ProgressLog(
                        "converting data to etcd's format",
                        database.sizeInBytes() + logBytes,
                        progressLog);
        writeDatabase(database, databaseFile, progress);
        try (var wal = new EtcdWalWriter(walDir, identity)) {
            if (applied.index() > 0) {
                ConfState conf = ConfStates.of(view);
                wal.writeSnapshot(snapDir, applied, conf.voters(), conf.learners(), v2Store);
            }
            for (List<LogEntry> chunk : new LogChunks(log, applied.index())) {
                for (LogEntry entry : chunk) wal.append(entry);
                progress.advance(sizeInWal(chunk));
            }
            wal.finish(hardState(log, applied));
        }
    }

    private static void writeDatabase(BoltWriter database, Path file, ProgressLog progress)
            throws IOException {
        Files.createFile(file, Platform.ownerOnlyFile());
        OutputStream reporting =
                new FilterOutputStream(Files.newOutputStream(file)) {
                    @Override
                    public void write(byte[] bytes, int offset, int length) throws IOException {
                        out.write(bytes, offset, length);
                        progress.advance(length);
                    }
                };
        try (var out = new BufferedOutputStream(reporting, BUFFER_BYTES)) {
            database.writeTo(out);
        }
    }

    /**
     * Returns the hard state for etcd. The stored one lags behind the state store if the commit
     * index was not synced, or if the member crashed while it installed a snapshot.
     */
    private static HardState hardState(RaftLog log, LogPosition applied) {
        HardState stored = log.hardState();
        long term = Math.max(stored.term(), log.term(log.lastIndex()));
        return new HardState(
                term,
                term == stored.term() ? stored.vote() : 0,
                Math.clamp(stored.commit(), applied.index(), log.lastIndex()));
    }

    private static long sizeInWal(List<LogEntry> entries) {
        return entries.stream().mapToLong(e -> e.data().length + ENTRY_OVERHEAD_BYTES).sum();
    }
}
