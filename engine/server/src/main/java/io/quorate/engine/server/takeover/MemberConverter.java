package io.quorate.engine.server.takeover;

import io.quorate.api.common.LogFields;
import io.quorate.engine.formats.bbolt.BoltStateStore;
import io.quorate.engine.formats.bbolt.SnapshotImporter;
import io.quorate.engine.formats.datadir.EtcdMember;
import io.quorate.engine.formats.datadir.V2StoreSnapshot;
import io.quorate.engine.server.compat.EtcdV2State;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.DiskSpace;
import io.quorate.engine.server.storage.ProgressLog;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.membership.Membership;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * Copies the log and the database of an etcd member to empty stores. It applies no entry to the
 * database and commits none; the node does both after it has started, as after any restart.
 */
final class MemberConverter {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /** Space for the files that a store preallocates. */
    private static final long RESERVE_BYTES = 32 << 20;

    private static final long BATCH_BYTES = 4 << 20;
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    private final EtcdMember member;
    private final StateStore database;
    private final Optional<EtcdV2State> v2State;

    /**
     * Recovers the v2 store if the cluster version has one.
     *
     * @throws StorageException.CorruptionException if that fails
     */
    MemberConverter(EtcdMember member) throws IOException {
        this.member = member;
        this.database = new BoltStateStore(member.database());
        try (ReadView view = database.view()) {
            String version = new Membership(view).clusterVersion().orElse("");
            this.v2State =
                    EtcdReleaseLine.of(version).hasV2Store()
                            ? Optional.of(recoverV2State(member))
                            : Optional.empty();
        }
    }

    /** Returns the v2 store as of the same index as the database. */
    private static EtcdV2State recoverV2State(EtcdMember member) throws IOException {
        var empty = new V2StoreSnapshot(new V2Store(), new TreeMap<>());
        EtcdMember.V2Snapshot snapshot =
                member.readV2Snapshot(MemberConverter::logSkippedSnapshot)
                        .orElse(new EtcdMember.V2Snapshot(0, empty));
        long appliedIndex = member.applied().index();
        try {
            EtcdV2State state = new EtcdV2State(snapshot.content());
            member.forEachEntry(
                    snapshot.index(),
                    entry -> {
                        if (entry.index() <= appliedIndex) state.apply(entry);
                    });
            return state;
        } catch (IllegalArgumentException e) {
            throw new StorageException.CorruptionException(
                    "cannot recover etcd's membership (%s); replace this member"
                            .formatted(e.getMessage()),
                    e);
        }
    }

    private static void logSkippedSnapshot(String reason) {
        LOG.log(
                System.Logger.Level.WARNING,
                "skipped etcd snapshot file",
                LogFields.of("reason", reason));
    }

    /**
     * Checks that the stores will fit.
     *
     * @throws StorageException.NoSpaceException if they will not
     */
    void requireSpace(DataDirectory target) throws IOException {
        try {
            requireSpace(target, member.database().sizeInBytes());
        } catch (StorageException.NoSpaceException e) {
            // Much of the file may be free pages, but it takes a full scan to find out.
            requireSpace(target, member.database().check());
        }
    }

    private void requireSpace(DataDirectory target, long databaseBytes) throws IOException {
        long v2Bytes = v2State.map(state -> state.store().memoryBytes()).orElse(0L);
        requireSpace(
                target.logDir(), member.logBytes(), target.stateDir(), databaseBytes + v2Bytes);
    }

    /** Checks that etcd's data of the given sizes will fit in two existing directories. */
    static void requireSpace(Path logDir, long logBytes, Path stateDir, long databaseBytes)
            throws IOException {
        DiskSpace.require(
                "the takeover",
                Map.of(logDir, withOverhead(logBytes), stateDir, withOverhead(databaseBytes)));
    }

    private static long withOverhead(long bytes) {
        return bytes + bytes / 4 + RESERVE_BYTES;
    }

    /**
     * Writes both stores durably. Meanwhile another thread loads the database as the node will, so
     * that malformed records and a heap that is too small are detected while etcd can still start.
     */
    void writeTo(RaftLog log, StateStore state) throws IOException {
        try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
            var trialLoad =
                    CompletableFuture.runAsync(() -> StateWriter.open(database).close(), executor);
            long totalBytes = member.logBytes() + member.database().sizeInBytes();
            var progress = new ProgressLog("converting etcd data", totalBytes);
            writeState(state, progress);
            writeLog(log, progress);
            IoThread.await(trialLoad);
        }
    }

    private void writeState(StateStore state, ProgressLog progress) {
        try (ReadView view = database.view();
                SnapshotInstaller installer = state.beginInstall(member.applied())) {
            SnapshotImporter.importForSameCluster(
                    member.database(),
                    v2State.map(v2 -> v2.membershipBuckets(view)).orElse(Map.of()),
                    v2State.map(EtcdV2State::store),
                    new ReportingInstaller(installer, progress));
            installer.commit();
        }
    }

    private void writeLog(RaftLog log, ProgressLog progress) throws IOException {
        log.initialize(member.identity());
        if (member.snapshot().index() > 0) {
            log.reset(member.snapshot().index(), member.snapshot().term());
        }
        BatchingAppender appender = new BatchingAppender(log, progress);
        member.forEachEntry(member.snapshot().index(), appender);
        IoThread.await(log.append(appender.batch, member.hardState()));
    }

    /** Appends entries in batches of bounded size. The last batch is left to the caller. */
    private static final class BatchingAppender implements Consumer<LogEntry> {
        private final RaftLog log;
        private final ProgressLog progress;
        private List<LogEntry> batch = new ArrayList<>();
        private long batchBytes;

        BatchingAppender(RaftLog log, ProgressLog progress) {
            this.log = log;
            this.progress = progress;
        }

        @Override
        public void accept(LogEntry entry) {
            batch.add(entry);
            batchBytes += entry.data().length + ENTRY_OVERHEAD_BYTES;
            progress.advance(entry.data().length);
            if (batchBytes < BATCH_BYTES) return;
            IoThread.await(log.append(batch, null));
            batch = new ArrayList<>();
            batchBytes = 0;
        }
    }

    private record ReportingInstaller(SnapshotInstaller delegate, ProgressLog progress)
            implements SnapshotInstaller {
        @Override
        public void put(Keyspace keyspace, byte[] key, byte[] value) {
            progress.advance(key.length + value.length);
            delegate.put(keyspace, key, value);
        }

        @Override
        public void commit() {
            delegate.commit();
        }

        @Override
        public void close() {
            delegate.close();
        }
    }
}
