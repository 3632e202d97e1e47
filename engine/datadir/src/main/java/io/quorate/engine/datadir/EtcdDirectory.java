package io.quorate.engine.datadir;

import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeLoader;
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
 * @param tree the keys, users and roles of the v2 API, with their indexes
 * @param requests those of the v3 API that its store does not have yet, as data of log entries:
 *     after a crash, or because they changed nothing
 * @param remarks what whoever relies on the tree should hear, a sentence each
 */
public record EtcdDirectory(Tree tree, List<byte[]> requests, List<String> remarks) {

    /** Whether a data directory is one of etcd's. */
    public static boolean is(Path dataDir) {
        return Files.isDirectory(dataDir.resolve("member").resolve("snap"))
                || Files.isDirectory(dataDir.resolve("member").resolve("wal"));
    }

    /**
     * Reads it. All checksums are checked; what a crash may have left unfinished at the end of the
     * log is passed over.
     *
     * @param inStore index up to which its store of the v3 API has the log's entries; empty for a
     *     directory without one, as etcd 2 leaves it
     * @throws StorageException.Foreign for a directory without a log
     * @throws StorageException.Corruption for damage
     * @throws StorageException.Locked while the member runs; one of 2.3 does not show it
     * @throws IOException for files that cannot be read
     */
    public static EtcdDirectory read(Path dataDir, OptionalLong inStore) throws IOException {
        Path member = dataDir.resolve("member");
        WalFiles log = WalFiles.in(member.resolve("wal"));
        refuseRunning(log.last());
        List<String> remarks = new ArrayList<>();
        Optional<SnapshotFiles.Found> snapshot =
                SnapshotFiles.newest(member.resolve("snap"), log.snapshots(), remarks::add);
        if (snapshot.isEmpty() && !log.beginsAtStart()) {
            throw new StorageException.Corruption(
                    member.resolve("snap")
                            + " has no snapshot from which the log goes on; take the data directory"
                            + " of another member, or a backup",
                    null);
        }
        EtcdMembers members = new EtcdMembers();
        Tree tree = snapshot.map(found -> load(found, members)).orElseGet(Tree::new);
        Position from = snapshot.map(SnapshotFiles.Found::position).orElse(Position.START);
        TreeReplay replay = new TreeReplay(tree, members, inStore.orElse(0));
        long committed = log.replay(from, replay::apply);
        if (inStore.isEmpty() && members.haveV3()) {
            throw new StorageException.Corruption(
                    member.resolve("snap").resolve("db")
                            + " is missing, which has the keys of the v3 API; put it back, or take"
                            + " the data directory of another member",
                    null);
        }
        if (replay.last() > committed) {
            remarks.add(
                    "the log says of its last %d entries not yet that most members have them; they were taken too"
                            .formatted(replay.last() - committed));
        }
        return new EtcdDirectory(tree, replay.others(), remarks);
    }

    private static Tree load(SnapshotFiles.Found snapshot, EtcdMembers members) {
        try {
            TreeLoader loader = new TreeLoader();
            StoreJson.read(snapshot.store().toStringUtf8(), loader, members::load);
            return new Tree(loader);
        } catch (IllegalArgumentException e) {
            throw new StorageException.Corruption(
                    "the snapshot of index %d is whole, but no store of etcd 2.3 to 3.4: %s"
                            .formatted(snapshot.position().index(), e.getMessage()),
                    e);
        }
    }

    private static void refuseRunning(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            if (channel.tryLock(0, Long.MAX_VALUE, true) == null) {
                throw new StorageException.Locked(
                        file + " is in use by an etcd that runs; stop it first");
            }
        }
    }
}
