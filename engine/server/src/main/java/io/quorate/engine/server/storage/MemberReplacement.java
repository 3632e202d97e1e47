package io.quorate.engine.server.storage;

import static io.quorate.engine.server.storage.MemberLayout.canonical;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.Platform;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Replaces the files of a stopped member in place, atomically with respect to crashes. Not
 * thread-safe. The caller must hold the {@link MemberLock}, and must open any Quorate stores before
 * it commits, which proves that the member is not running.
 *
 * <p>Each of the member's directories may be a mount point or a symbolic link, so it is their
 * contents that are replaced:
 *
 * <ol>
 *   <li>{@link #begin} installs the {@link EtcdGuard}. etcd cannot start until the last step.
 *   <li>The caller writes the new contents of each directory {@code D} to {@code D/quorate.staged}.
 *   <li>{@link #commit} syncs them and records the intent in the {@link MemberDescriptor}. This is
 *       the commit point: recovery discards the new contents before it, and continues after it.
 *   <li>For each directory: the old contents move to {@code D/backup-X-N}, {@code quorate.staged}
 *       is renamed to {@code quorate.incoming}, and its contents move to {@code D}.
 *   <li>The backups move to {@code member/backup-X-N}, unless they are on another volume.
 *   <li>The intent is cleared. If the data is now in etcd's format, the guard is removed.
 * </ol>
 */
public final class MemberReplacement implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final String STAGED = "quorate.staged";
    private static final String INCOMING = "quorate.incoming";
    private static final String BACKUP_PATTERN = "backup-(etcd|quorate)-[0-9]+";

    // The fields that record the intent in the descriptor.
    private static final String KIND_KEY = "pending";
    private static final String BACKUP_KEY = "pending-backup";
    private static final String DIRECTORIES_KEY = "pending-directories";

    /** The direction of a replacement. */
    public enum Kind {
        /** From etcd's format to Quorate's. etcd's files are kept. */
        TAKEOVER,
        /** From Quorate's format to etcd's. Quorate's files are kept. */
        ROLLBACK,
        /**
         * From one storage plugin to another. The old files are deleted, except in a configured WAL
         * directory, which may hold files of others.
         */
        BACKEND_CHANGE
    }

    private final MemberLayout layout;
    private final Kind kind;
    private final Runnable afterStep;

    private MemberReplacement(MemberLayout layout, Kind kind, Runnable afterStep) {
        this.layout = layout;
        this.kind = kind;
        this.afterStep = afterStep;
    }

    /**
     * Starts a replacement. Closing it without a commit leaves the member as it was.
     *
     * @param afterStep runs after each change to the file system; tests use it to simulate crashes
     * @throws StorageException.LockedException if etcd is running on the directory
     * @throws ConfigException if the WAL directory contains the member directory
     */
    public static MemberReplacement begin(MemberLayout layout, Kind kind, Runnable afterStep)
            throws IOException {
        requireEtcdStopped(layout);
        MemberReplacement replacement = new MemberReplacement(layout, kind, afterStep);
        try {
            EtcdGuard.install(layout);
            afterStep.run();
            requireEtcdStopped(layout);
            if (kind != Kind.BACKEND_CHANGE) {
                // Nothing of the other format may stay behind.
                replacement.stage(layout.walDir());
                for (Path directory : directories(layout)) {
                    if (Files.isDirectory(directory)) replacement.stage(directory);
                }
            }
            return replacement;
        } catch (IOException | RuntimeException e) {
            try (replacement) {
                throw e;
            }
        }
    }

    /** Checks the record locks that a running etcd holds on its newest WAL segments. */
    private static void requireEtcdStopped(MemberLayout layout) throws IOException {
        for (Path segment : layout.etcdSegments()) {
            try (FileChannel channel = FileChannel.open(segment, StandardOpenOption.READ)) {
                if (channel.tryLock(0, Long.MAX_VALUE, true) != null) continue;
            } catch (OverlappingFileLockException | NoSuchFileException e) {
                // Locked in this process, or just purged by etcd.
            }
            throw new StorageException.LockedException(
                    layout.dataDir() + " is in use by a running etcd; stop it first");
        }
    }

    /**
     * Returns the directory, initially empty, whose contents will replace those of {@code
     * directory}. Idempotent.
     *
     * @param directory the layout's log, state, snap or WAL directory
     */
    public Path stage(Path directory) throws IOException {
        if (canonical(layout.memberDir()).startsWith(canonical(directory))) {
            throw new ConfigException(
                    ("the WAL directory %s contains the member's other data; move the log to a"
                                    + " separate directory, and set --wal-dir to that path")
                            .formatted(directory));
        }
        createDirectory(directory);
        createDirectory(directory.resolve(STAGED));
        return directory.resolve(STAGED);
    }

    /** Stages the log and the state directory, for {@link Stores#open}. */
    public DataDirectory stageStores() throws IOException {
        Path logDir = layout.logDir();
        return DataDirectory.ofNewMember(layout.dataDir(), stage(logDir), stage(layout.stateDir()));
    }

    /**
     * Installs the staged contents. All stores, old and new, must be closed. Durable on return.
     *
     * @param descriptor the plugins of the result. A rollback passes the plugins of the old data
     *     and {@link MemberDescriptor#ETCD_TRANSPORT}; they apply if Quorate completes it
     * @return the directories that hold the replaced files
     */
    public List<Path> commit(MemberDescriptor descriptor) throws IOException {
        List<Path> directories = stagedDirectories(layout);
        for (Path directory : directories) {
            DurableFiles.syncTree(directory.resolve(STAGED));
        }
        String backup = unusedBackupName();
        descriptor.write(
                layout.memberDir(),
                Map.of(
                        KIND_KEY, kind.name(),
                        BACKUP_KEY, backup,
                        DIRECTORIES_KEY, String.valueOf(directories.size())));
        afterStep.run();
        install(descriptor, backup);
        cleanUp(layout, afterStep);
        return backupLocations(backup).filter(Files::exists).toList();
    }

    private String unusedBackupName() {
        for (int number = 1; ; number++) {
            String name = (kind == Kind.TAKEOVER ? "backup-etcd-" : "backup-quorate-") + number;
            if (backupLocations(name).noneMatch(Files::exists)) return name;
        }
    }

    private Stream<Path> backupLocations(String name) {
        return Stream.concat(Stream.of(layout.memberDir()), directories(layout).stream())
                .map(directory -> directory.resolve(name));
    }

    /** Performs the steps after the commit point. Idempotent. */
    private void install(MemberDescriptor descriptor, String backup) throws IOException {
        for (Path directory : stagedDirectories(layout)) {
            if (Files.exists(directory.resolve(STAGED))) {
                // A failed start of etcd may have created an empty database since the last attempt.
                for (String name : MemberLayout.listData(directory.resolve(backup))) {
                    DurableFiles.deleteTree(directory.resolve(name));
                }
                moveContents(directory, directory.resolve(backup));
                move(directory.resolve(STAGED), directory.resolve(INCOMING));
                DurableFiles.syncDirectory(directory);
            }
            moveContents(directory.resolve(INCOMING), directory);
            if (Files.exists(directory.resolve(backup))) collectBackup(directory, backup);
        }
        // The new state store refers to no checkpoint, and may be encrypted differently.
        DurableFiles.deleteTree(layout.indexDir());
        if (kind == Kind.ROLLBACK) {
            Files.delete(layout.descriptorFile());
            DurableFiles.syncDirectory(layout.memberDir());
        } else {
            descriptor.write(layout.memberDir());
        }
        afterStep.run();
    }

    private void moveContents(Path from, Path to) throws IOException {
        for (String name : MemberLayout.listData(from)) {
            createDirectory(to);
            move(from.resolve(name), to.resolve(name));
        }
        if (Files.exists(to)) DurableFiles.syncDirectory(to);
        DurableFiles.syncDirectory(from);
    }

    private void collectBackup(Path directory, String backup) throws IOException {
        boolean isWalDir = canonical(directory).equals(canonical(layout.walDir()));
        if (kind == Kind.BACKEND_CHANGE && !(isWalDir && layout.configuredWalDir().isPresent())) {
            DurableFiles.deleteTree(directory.resolve(backup));
            return;
        }
        Path collection = layout.memberDir().resolve(backup);
        createDirectory(collection);
        try {
            String name = isWalDir ? "wal" : String.valueOf(directory.getFileName());
            move(directory.resolve(backup), collection.resolve(name));
            DurableFiles.syncDirectory(collection);
            DurableFiles.syncDirectory(directory);
        } catch (AtomicMoveNotSupportedException e) {
            deleteIfEmpty(collection); // the backup stays on its own volume
        }
    }

    private void move(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        afterStep.run();
    }

    private void createDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) return;
        DurableFiles.createDirectories(directory, Platform.ownerOnlyDirectory());
        afterStep.run();
    }

    /** Discards the staged contents, unless the commit point has been reached. */
    @Override
    public void close() throws IOException {
        if (!isPending(layout)) cleanUp(layout, afterStep);
    }

    /** Completes an interrupted replacement if it reached its commit point, or else discards it. */
    static void recover(MemberLayout layout) {
        try {
            Map<String, String> fields = MemberDescriptor.readFields(layout);
            if (fields.containsKey(KIND_KEY)) resume(layout, fields);
            cleanUp(layout, () -> {});
        } catch (IOException e) {
            throw StorageException.of(
                    "cannot recover from an interrupted conversion of " + layout.dataDir(), e);
        }
    }

    private static void resume(MemberLayout layout, Map<String, String> fields) throws IOException {
        Kind kind =
                Stream.of(Kind.values())
                        .filter(value -> value.name().equals(fields.get(KIND_KEY)))
                        .findFirst()
                        .orElseThrow(() -> MemberDescriptor.corrupt(layout, KIND_KEY));
        String backup = MemberDescriptor.field(layout, fields, BACKUP_KEY);
        if (!backup.matches(BACKUP_PATTERN)) throw MemberDescriptor.corrupt(layout, BACKUP_KEY);
        String count = MemberDescriptor.field(layout, fields, DIRECTORIES_KEY);
        if (!count.equals(String.valueOf(stagedDirectories(layout).size()))) {
            throw new ConfigException(
                    ("cannot complete the interrupted conversion of %s, because some of its files"
                                    + " are missing; use the same --wal-dir as before, and check"
                                    + " that all volumes are mounted")
                            .formatted(layout.dataDir()));
        }
        LOG.log(
                System.Logger.Level.INFO,
                "completing interrupted conversion of data directory",
                LogFields.of("data-dir", layout.dataDir(), "conversion", kind));
        new MemberReplacement(layout, kind, () -> {})
                .install(MemberDescriptor.read(layout).orElseThrow(), backup);
    }

    /** Removes what only a replacement in progress needs. */
    private static void cleanUp(MemberLayout layout, Runnable afterStep) throws IOException {
        for (Path directory : stagedDirectories(layout)) {
            DurableFiles.deleteTree(directory.resolve(STAGED));
            // Fails if the intent was lost while data was still to be moved.
            Files.deleteIfExists(directory.resolve(INCOMING));
            DurableFiles.syncDirectory(directory);
            if (!canonical(directory).equals(canonical(layout.walDir()))) deleteIfEmpty(directory);
            afterStep.run();
        }
        if (layout.isEtcdFormat()) EtcdGuard.remove(layout);
    }

    private static void deleteIfEmpty(Path directory) throws IOException {
        try {
            if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) Files.delete(directory);
        } catch (FileSystemException e) {
            // Not empty, or a mount point.
        }
    }

    /** Returns whether a replacement has reached its commit point but is not complete. */
    static boolean isPending(MemberLayout layout) {
        return MemberDescriptor.readFields(layout).containsKey(KIND_KEY);
    }

    /** Returns whether a name in one of the member's directories belongs to a replacement. */
    static boolean isReserved(String name) {
        return name.equals(STAGED) || name.equals(INCOMING) || isBackup(name);
    }

    static boolean isBackup(String name) {
        return name.matches(BACKUP_PATTERN);
    }

    static List<Path> directories(MemberLayout layout) {
        Path log = layout.defaultLogDir();
        return Stream.of(layout.snapDir(), layout.walDir(), log, layout.stateDir())
                .map(MemberLayout::canonical)
                .distinct()
                .toList();
    }

    private static List<Path> stagedDirectories(MemberLayout layout) {
        return directories(layout).stream()
                .filter(d -> Files.exists(d.resolve(STAGED)) || Files.exists(d.resolve(INCOMING)))
                .toList();
    }
}
