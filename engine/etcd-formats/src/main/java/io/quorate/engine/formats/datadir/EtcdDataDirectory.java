package io.quorate.engine.formats.datadir;

import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreLoader;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The data directory of a member of etcd's own, 2.3 to 3.4, read as etcd reads it at a start: the
 * newest snapshot of the v2 store, and the entries of the log behind it. Nothing is written to it.
 *
 * @param v2Store the keys, users and roles of the v2 API, with their indexes
 * @param unappliedV3Requests those of the v3 API that its store does not have yet, as data of log
 *     entries: after a crash, or because they changed nothing
 * @param warnings what whoever relies on the tree should hear, a sentence each
 */
public record EtcdDataDirectory(
        V2Store v2Store, List<byte[]> unappliedV3Requests, List<String> warnings) {

    /** Whether a data directory is one of etcd's. */
    public static boolean isEtcdDirectory(Path dataDir) {
        return Files.isDirectory(dataDir.resolve("member").resolve("snap"))
                || Files.isDirectory(dataDir.resolve("member").resolve("wal"));
    }

    /**
     * Reads it. All checksums are checked; what a crash may have left unfinished at the end of the
     * log is passed over.
     *
     * @param consistentIndex index up to which its store of the v3 API has the log's entries; empty
     *     for a directory without one, as etcd 2 leaves it
     * @throws StorageException.IncompatibleFormatException for a directory without a log
     * @throws StorageException.CorruptionException for damage
     * @throws StorageException.LockedException while the member runs; one of 2.3 does not show it
     * @throws IOException for files that cannot be read
     */
    public static EtcdDataDirectory read(Path dataDir, OptionalLong consistentIndex)
            throws IOException {
        Path member = dataDir.resolve("member");
        EtcdWal wal = EtcdWal.open(member.resolve("wal"));
        requireNotRunning(wal.lastFile());
        List<String> warnings = new ArrayList<>();
        Optional<V2SnapshotFiles.V2SnapshotFile> snapshot =
                V2SnapshotFiles.newest(member.resolve("snap"), wal.snapshots(), warnings::add);
        if (snapshot.isEmpty() && !wal.startsAtIndexZero()) {
            throw new StorageException.CorruptionException(
                    member.resolve("snap")
                            + " has no snapshot from which the log goes on; take the data directory"
                            + " of another member, or a backup",
                    null);
        }
        V2Membership members = new V2Membership();
        V2Store v2Store = snapshot.map(found -> load(found, members)).orElseGet(V2Store::new);
        WalPosition from =
                snapshot.map(V2SnapshotFiles.V2SnapshotFile::position).orElse(WalPosition.START);
        V2Replayer replay = new V2Replayer(v2Store, members, consistentIndex.orElse(0));
        long committed = wal.replay(from, replay::apply);
        if (consistentIndex.isEmpty() && members.supportsV3()) {
            throw new StorageException.CorruptionException(
                    member.resolve("snap").resolve("db")
                            + " is missing, which has the keys of the v3 API; put it back, or take"
                            + " the data directory of another member",
                    null);
        }
        if (replay.lastIndex() > committed) {
            warnings.add(
                    "the log says of its last %d entries not yet that most members have them; they were taken too"
                            .formatted(replay.lastIndex() - committed));
        }
        return new EtcdDataDirectory(v2Store, replay.unappliedV3Requests(), warnings);
    }

    private static V2Store load(V2SnapshotFiles.V2SnapshotFile snapshot, V2Membership members) {
        try {
            V2StoreLoader loader = new V2StoreLoader();
            V2StoreJsonReader.read(snapshot.storeJson().toStringUtf8(), loader, members::load);
            return new V2Store(loader);
        } catch (IllegalArgumentException e) {
            throw new StorageException.CorruptionException(
                    "the snapshot of index %d is whole, but no store of etcd 2.3 to 3.4: %s"
                            .formatted(snapshot.position().index(), e.getMessage()),
                    e);
        }
    }

    private static void requireNotRunning(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            if (channel.tryLock(0, Long.MAX_VALUE, true) == null) {
                throw new StorageException.LockedException(
                        file + " is in use by an etcd that runs; stop it first");
            }
        }
    }
}
