package io.quorate.engine.formats.datadir;

import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltStateStore;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The Raft log and the database of a stopped etcd 3.5 to 3.7 member, as etcd would recover them at
 * its next start. Nothing is applied, committed or modified. Thread-safe.
 *
 * <p>Invariant: {@code snapshot().index() <= applied().index() <= hardState().commit() <=
 * lastIndex()}.
 */
public final class EtcdMember implements AutoCloseable {
    private static final String ADVICE =
            "replace this member, starting with an empty data directory, or restore the"
                    + " cluster from a snapshot";

    private final Path snapDir;
    private final EtcdWal wal;
    private final WalPosition snapshot;
    private final BoltFile database;
    private final long appliedIndex;

    private EtcdMember(
            Path snapDir, Path walDir, EtcdWal wal, WalPosition snapshot, BoltFile file) {
        this.snapDir = snapDir;
        this.wal = wal;
        this.snapshot = snapshot;
        this.database = file;
        // The database of a snapshot may lag behind it by entries that wrote nothing.
        this.appliedIndex = Math.max(consistentIndex(file), snapshot.index());
        long committedIndex = Math.max(appliedIndex, wal.hardState().getCommit());
        if (committedIndex > lastIndex()) {
            throw corrupt(
                    "the WAL in %s ends at index %d, but the member has committed index %d"
                            .formatted(walDir, lastIndex(), committedIndex));
        }
    }

    /**
     * The v2 store of etcd 3.5 as of a log index.
     *
     * @param index at most the index of {@link #snapshot()}
     */
    public record V2Snapshot(long index, V2StoreSnapshot content) {}

    /**
     * Reads the whole WAL and opens the database. A torn record at the end of the WAL is ignored.
     * The caller must ensure that etcd is not running.
     *
     * @param snapDir {@code member/snap}
     * @param walDir {@code member/wal}, or the value of {@code --wal-dir}
     * @throws StorageException.CorruptionException if data is corrupt or missing
     * @throws StorageException.IncompatibleFormatException if the database is not a bbolt file
     */
    public static EtcdMember open(Path snapDir, Path walDir) throws IOException {
        List<Path> files = EtcdWal.listFiles(walDir);
        if (files.isEmpty()) throw corrupt(walDir + " has no WAL files");
        EtcdWal wal = new EtcdWal(files, ADVICE);
        if (wal.metadata().getNodeId() == 0) throw corrupt(files.getFirst() + " has no member ID");
        List<WalPosition> snapshots = wal.index().snapshots();
        if (snapshots.isEmpty()) {
            throw corrupt(
                    "the WAL in %s is missing the entries before index %d"
                            .formatted(walDir, wal.index().firstIndex()));
        }
        BoltFile database = openDatabase(snapDir, snapshots.getLast().index());
        try {
            return new EtcdMember(snapDir, walDir, wal, snapshots.getLast(), database);
        } catch (RuntimeException e) {
            database.close();
            throw e;
        }
    }

    /**
     * Opens {@code db}, or the database that the leader sent if etcd stopped before it installed
     * that file.
     */
    private static BoltFile openDatabase(Path snapDir, long snapshotIndex) throws IOException {
        Path current = snapDir.resolve("db");
        Path received = snapDir.resolve("%016x.snap.db".formatted(snapshotIndex));
        String problem = " is missing";
        if (Files.exists(current)) {
            long index;
            try (BoltFile file = BoltFile.open(current)) {
                index = consistentIndex(file);
            }
            if (index >= snapshotIndex) return BoltFile.open(current);
            problem =
                    " is at index %d, but the WAL starts after index %d"
                            .formatted(index, snapshotIndex);
        }
        if (Files.exists(received)) return BoltFile.open(received);
        throw corrupt(current + problem);
    }

    private static long consistentIndex(BoltFile database) {
        return new BoltStateStore(database).applied().index();
    }

    public LogIdentity identity() {
        return new LogIdentity(wal.metadata().getClusterId(), wal.metadata().getNodeId());
    }

    /**
     * Returns the hard state. It may differ from the WAL's, because etcd does not write every
     * change of the commit index, and writes entries before the hard state of their term.
     */
    public HardState hardState() {
        var stored = wal.hardState();
        long term = Math.max(stored.getTerm(), position(lastIndex()).term());
        return new HardState(
                term,
                term == stored.getTerm() ? stored.getVote() : 0,
                Math.max(stored.getCommit(), appliedIndex));
    }

    /**
     * Returns the position of the latest snapshot, after which the log starts. Older entries in the
     * WAL must not be replicated: after {@code etcdutl snapshot restore} they do not produce the
     * database.
     */
    public LogPosition snapshot() {
        return position(snapshot.index());
    }

    /** Returns the position of the last entry that {@link #database} reflects. */
    public LogPosition applied() {
        return position(appliedIndex);
    }

    private LogPosition position(long index) {
        return new LogPosition(
                index, index == snapshot.index() ? snapshot.term() : wal.index().term(index));
    }

    public long lastIndex() {
        return wal.index().lastIndex();
    }

    /** Returns an upper bound on the size of the entries after {@link #snapshot}, in bytes. */
    public long logBytes() {
        return wal.bytesAfter(snapshot.index());
    }

    /** Returns the database, which {@link #close} closes. */
    public BoltFile database() {
        return database;
    }

    /**
     * Passes all entries after an index to the consumer, in order, whether or not they are
     * committed. The type of an entry is its {@code raftpb.EntryType}.
     *
     * @param afterIndex the index of {@link #snapshot} or of {@link #readV2Snapshot}, or higher
     */
    public void forEachEntry(long afterIndex, Consumer<LogEntry> consumer) throws IOException {
        wal.forEachEntry(
                afterIndex,
                entry ->
                        consumer.accept(
                                new LogEntry(
                                        entry.getIndex(),
                                        entry.getTerm(),
                                        entry.getKindValue(),
                                        entry.getData().toByteArray())));
    }

    /**
     * Loads the newest usable {@code .snap} file.
     *
     * @param onSkipped receives a message for each newer file, with the reason for skipping it
     * @return empty if there is none, and the log is complete from index 1
     * @throws StorageException.CorruptionException if the v2 store cannot be recovered
     */
    public Optional<V2Snapshot> readV2Snapshot(Consumer<String> onSkipped) throws IOException {
        Set<WalPosition> positions = Set.copyOf(wal.index().snapshots());
        var file = V2SnapshotFiles.readNewestValid(snapDir, positions, onSkipped);
        if (file.isEmpty()) {
            if (positions.contains(WalPosition.START)) return Optional.empty();
            throw corrupt(snapDir + " has no snapshot that matches the WAL");
        }
        long index = file.get().position().index();
        try {
            var content = V2StoreSnapshot.parse(file.get().storeJson().newInput());
            return Optional.of(new V2Snapshot(index, content));
        } catch (IllegalArgumentException e) {
            throw corrupt(
                    "the snapshot at index %d in %s is not a v2 store (%s)"
                            .formatted(index, snapDir, e.getMessage()));
        }
    }

    private static StorageException corrupt(String problem) {
        return new StorageException.CorruptionException(problem + "; " + ADVICE, null);
    }

    @Override
    public void close() {
        database.close();
    }
}
