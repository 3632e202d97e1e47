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
import java.util.Set;

/**
 * The content of the data directory of an etcd 2.3 to 3.4 member, recovered as etcd does at
 * startup: from the newest v2 store snapshot and the WAL entries after it. The directory is never
 * modified.
 *
 * @param v2Store the keys, users and roles of the v2 API, with their indexes
 * @param unappliedV3Requests the payloads of v3 log entries that etcd's backend does not reflect
 *     yet, either because of a crash or because they changed nothing
 * @param warnings messages for the operator, one sentence each
 */
public record EtcdDataDirectory(
        V2Store v2Store, List<byte[]> unappliedV3Requests, List<String> warnings) {

    /** Returns whether a directory has the layout of an etcd data directory. */
    public static boolean isEtcdDirectory(Path dataDir) {
        return Files.isDirectory(dataDir.resolve("member").resolve("snap"))
                || Files.isDirectory(dataDir.resolve("member").resolve("wal"));
    }

    /**
     * Reads a data directory and verifies all checksums. A torn record at the end of the WAL is
     * ignored.
     *
     * @param dataDir the directory that contains {@code member}
     * @param consistentIndex the last log index that the v3 backend reflects, or empty if there is
     *     no backend, as with etcd 2
     * @throws StorageException.IncompatibleFormatException if the directory has no WAL
     * @throws StorageException.CorruptionException if data is corrupt or missing
     * @throws StorageException.LockedException if etcd is running; this cannot be detected for etcd
     *     2.3
     * @throws IOException if a file cannot be read
     */
    public static EtcdDataDirectory read(Path dataDir, OptionalLong consistentIndex)
            throws IOException {
        Path memberDirectory = dataDir.resolve("member");
        List<Path> walFiles = EtcdWal.listFiles(memberDirectory.resolve("wal"));
        if (walFiles.isEmpty()) {
            throw new StorageException.IncompatibleFormatException(
                    memberDirectory.resolve("wal")
                            + " has no etcd write-ahead log; if the WAL is in another directory,"
                            + " create a symbolic link to it here");
        }
        requireNotRunning(walFiles.getLast());
        EtcdWal wal =
                new EtcdWal(walFiles, "use the data directory of another member, or a backup");
        Set<WalPosition> positions = Set.copyOf(wal.index().snapshots());
        List<String> warnings = new ArrayList<>();
        Optional<V2SnapshotFiles.V2SnapshotFile> snapshot =
                V2SnapshotFiles.readNewestValid(
                        memberDirectory.resolve("snap"), positions, warnings::add);
        if (snapshot.isEmpty() && !positions.contains(WalPosition.START)) {
            throw new StorageException.CorruptionException(
                    memberDirectory.resolve("snap")
                            + " has no snapshot that matches the WAL; use the data directory"
                            + " of another member, or a backup",
                    null);
        }
        V2Membership membership = new V2Membership();
        V2Store v2Store =
                snapshot.map(found -> loadV2Store(found, membership)).orElseGet(V2Store::new);
        WalPosition snapshotPosition =
                snapshot.map(V2SnapshotFiles.V2SnapshotFile::position).orElse(WalPosition.START);
        V2Replayer replayer = new V2Replayer(v2Store, membership, consistentIndex.orElse(0));
        wal.forEachEntry(snapshotPosition.index(), replayer::apply);
        long commitIndex = Math.max(wal.hardState().getCommit(), snapshotPosition.index());
        if (consistentIndex.isEmpty() && membership.supportsV3()) {
            throw new StorageException.CorruptionException(
                    memberDirectory.resolve("snap").resolve("db")
                            + " is missing, and with it the v3 keys; restore the file, or use"
                            + " the data directory of another member",
                    null);
        }
        if (replayer.lastIndex() > commitIndex) {
            warnings.add(
                    "the last %d WAL entries are not marked as committed; they were applied anyway"
                            .formatted(replayer.lastIndex() - commitIndex));
        }
        return new EtcdDataDirectory(v2Store, replayer.unappliedV3Requests(), warnings);
    }

    private static V2Store loadV2Store(
            V2SnapshotFiles.V2SnapshotFile snapshot, V2Membership membership) {
        try {
            V2StoreLoader loader = new V2StoreLoader();
            V2StoreJsonReader.read(
                    snapshot.storeJson().newInput(), loader, membership::loadNode, heapBytes -> {});
            return new V2Store(loader);
        } catch (IllegalArgumentException e) {
            throw new StorageException.CorruptionException(
                    "the snapshot at index %d has a valid checksum, but is not a v2 store of etcd 2.3 to 3.4: %s"
                            .formatted(snapshot.position().index(), e.getMessage()),
                    e);
        }
    }

    private static void requireNotRunning(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            if (channel.tryLock(0, Long.MAX_VALUE, true) == null) {
                throw new StorageException.LockedException(
                        file + " is locked by a running etcd; stop it first");
            }
        }
    }
}
