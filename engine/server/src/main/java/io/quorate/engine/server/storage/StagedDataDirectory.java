package io.quorate.engine.server.storage;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Platform;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * A data directory that an offline command creates atomically. Not thread-safe.
 *
 * <p>The command writes to {@code member.incomplete} inside the data directory, so the data
 * directory may be a mount point. {@link #commit} renames it to {@code member}. A member does not
 * start while {@code member.incomplete} exists; it would otherwise start empty and with auth
 * disabled. The next command with the same target discards the content and starts over.
 *
 * <p>A {@link LockFile} keeps other commands out until {@link #close}. It is beside {@code
 * member.incomplete}, because Windows cannot rename a directory that holds an open file.
 *
 * <p>A separate WAL directory may be on another file system, so it is written in place before the
 * rename. An empty token file with the same random name in both directories proves that the WAL
 * directory's content belongs to the unfinished command. Without that proof, the content is never
 * deleted.
 *
 * <p>Root may write into the service user's directory, so all changes use a {@link PathResolver}.
 */
public final class StagedDataDirectory implements AutoCloseable {
    private static final String WORK_DIR_NAME = "work";
    private static final String TOKEN_FILE_PREFIX = "incomplete-";

    private final Path dataDir;
    private final PathResolver resolver = new PathResolver();
    private final boolean hasSeparateLogDir;
    private final boolean dataDirExisted;

    // Replaced by their stable paths before anything is written to them.
    private Path memberDir;
    private Path stagingDir;
    private Path logDir;

    @SuppressWarnings("NullAway.Init") // set by acquire() before the instance can be closed
    private LockFile lock;

    private String tokenFileName;
    private boolean writingStarted; // this command or an earlier one has started writing
    private boolean hasWorkDir;
    private boolean committed;

    private StagedDataDirectory(Path dataDir, Optional<Path> walDir) {
        this.dataDir = dataDir.toAbsolutePath();
        this.memberDir = MemberLayout.of(this.dataDir).memberDir();
        this.stagingDir = this.dataDir.resolve(MemberLayout.INCOMPLETE_MEMBER_DIR);
        Path log = new MemberLayout(dataDir, walDir).configuredLogDir().toAbsolutePath();
        this.hasSeparateLogDir = !log.normalize().startsWith(memberDir.normalize());
        this.logDir =
                hasSeparateLogDir
                        ? log
                        : stagingDir.resolve(memberDir.normalize().relativize(log.normalize()));
        this.dataDirExisted = Files.exists(dataDir);
        findLeftovers();
    }

    private void findLeftovers() {
        writingStarted = Files.exists(stagingDir);
        tokenFileName =
                (writingStarted ? DataDirectory.listNames(stagingDir) : Set.<String>of())
                        .stream()
                                .filter(name -> name.startsWith(TOKEN_FILE_PREFIX))
                                .findFirst()
                                .orElse(TOKEN_FILE_PREFIX + UUID.randomUUID());
    }

    /** Returns whether a command began to create this data directory and has not finished. */
    public static boolean isIncomplete(Path dataDir) {
        return Files.exists(dataDir.resolve(MemberLayout.INCOMPLETE_MEMBER_DIR));
    }

    /**
     * Returns the first non-empty target directory, if any. Leftovers of an unfinished command and
     * the {@code lost+found} of a mount point are ignored.
     */
    public static Optional<Path> findNonEmptyTarget(Path dataDir, Optional<Path> walDir) {
        StagedDataDirectory target = new StagedDataDirectory(dataDir, walDir);
        if (target.isDataDirOccupied()) return Optional.of(dataDir);
        return target.isLogDirOccupied() ? walDir : Optional.empty();
    }

    /**
     * Locks the target, after which no member can start on it. Call this before any slow work.
     *
     * @param walDir a separate WAL directory, if any
     * @throws ConfigException if a target directory is not empty (see {@link #findNonEmptyTarget}),
     *     or another command is writing to it
     */
    public static StagedDataDirectory acquire(Path dataDir, Optional<Path> walDir)
            throws IOException {
        StagedDataDirectory target = new StagedDataDirectory(dataDir, walDir);
        if (target.dataDir.normalize().startsWith(target.logDir.normalize())) {
            throw new ConfigException(
                    "the WAL directory %s is or contains the data directory; use a separate directory"
                            .formatted(target.logDir));
        }
        walDir.ifPresent(log -> DataDirectory.requireSeparateLogDir(dataDir, log));
        requireUnoccupied(dataDir, walDir);
        try {
            target.createAndLock();
        } catch (StorageException.LockedException e) {
            target.resolver.close();
            throw new ConfigException(
                    "another command is writing to "
                            + dataDir
                            + "; wait for it to finish, or stop it",
                    e);
        } catch (IOException | RuntimeException e) {
            target.resolver.close();
            throw e;
        }
        try {
            // Another command may have committed between the check and the lock.
            requireUnoccupied(dataDir, walDir);
            target.createStagingDirectory();
            return target;
        } catch (IOException | RuntimeException e) {
            try (PathResolver _ = target.resolver;
                    LockFile _ = target.lock) {
                throw e;
            }
        }
    }

    private void createAndLock() throws IOException {
        Path stableDataDir = resolver.createDirectories(dataDir);
        memberDir = MemberLayout.of(stableDataDir).memberDir();
        lock = LockFile.acquire(stableDataDir.resolve(MemberLayout.STAGING_LOCK_FILE));
    }

    private void createStagingDirectory() throws IOException {
        // Another command may have failed between the constructor and the lock.
        findLeftovers();
        Path stable = resolver.createPrivateDirectory(stagingEntry());
        if (!hasSeparateLogDir) logDir = stable.resolve(stagingDir.relativize(logDir));
        stagingDir = stable;
    }

    /** Returns the path by which the staging directory is renamed or deleted. */
    private Path stagingEntry() {
        return memberDir.resolveSibling(MemberLayout.INCOMPLETE_MEMBER_DIR);
    }

    private static void requireUnoccupied(Path dataDir, Optional<Path> walDir) {
        Optional<Path> nonEmptyTarget = findNonEmptyTarget(dataDir, walDir);
        if (nonEmptyTarget.isEmpty()) return;
        throw new ConfigException(
                nonEmptyTarget.get() + " is not empty; use an empty or nonexistent directory");
    }

    private boolean isDataDirOccupied() {
        for (String name : DataDirectory.listNamesExceptLostAndFound(dataDir)) {
            // The WAL directory may lie inside the data directory; it is checked separately.
            boolean containsLogDir =
                    logDir.normalize().startsWith(dataDir.resolve(name).normalize());
            if (!name.equals(MemberLayout.INCOMPLETE_MEMBER_DIR)
                    && !name.equals(MemberLayout.STAGING_LOCK_FILE)
                    && !(writingStarted && containsLogDir)) return true;
        }
        return false;
    }

    private boolean isLogDirOccupied() {
        return hasSeparateLogDir
                && !DataDirectory.listNamesExceptLostAndFound(logDir).isEmpty()
                && !ownsLogDir();
    }

    private boolean ownsLogDir() {
        return hasSeparateLogDir && Files.exists(logDir.resolve(tokenFileName));
    }

    /** Returns a path for temporary data, which {@link #begin} or {@link #close} deletes. */
    public Path scratchPath() throws IOException {
        Path scratch = stagingDir.resolve("scratch");
        if (Files.exists(scratch)) DurableFiles.deleteTree(scratch);
        return scratch;
    }

    /**
     * Returns an empty directory for temporary data that is still needed after {@link #begin}.
     * {@link #commit} or {@link #close} deletes it.
     */
    public Path createWorkDirectory() throws IOException {
        // An earlier command may have left a whole copy, whose space is needed now.
        discardIncompleteData();
        hasWorkDir = true;
        return Files.createDirectory(stagingDir.resolve(WORK_DIR_NAME));
    }

    private void deleteWorkDirectory() throws IOException {
        hasWorkDir = false;
        DurableFiles.deleteTree(stagingDir.resolve(WORK_DIR_NAME));
    }

    /**
     * Discards the leftovers of an earlier command and creates empty log and state directories.
     * After this call, a failure leaves the target in a state in which no member can start.
     */
    public DataDirectory begin() throws IOException {
        writingStarted = true;
        discardIncompleteData();
        createTokenFile(stagingDir);
        if (hasSeparateLogDir) {
            logDir = resolver.createPrivateDirectory(logDir);
            createTokenFile(logDir);
        }
        DataDirectory directory =
                DataDirectory.ofNewMember(
                        requireNonNull(memberDir.getParent()),
                        logDir,
                        stagingDir.resolve(MemberLayout.STATE_DIR));
        directory.createDirectories();
        return directory;
    }

    /** Writes the descriptor of the new directory. Otherwise, the member's first start does. */
    public void describe(MemberDescriptor descriptor) throws IOException {
        descriptor.write(stagingDir);
    }

    /** Returns the store of the new directory's cluster identity. Call it after {@link #begin}. */
    public IdentityFile identityStore() {
        return new IdentityFile(stagingDir);
    }

    /** Makes the new directory the successor of a member's directory, in the eyes of its peers. */
    public void inheritIdentity(MemberLayout source) {
        for (String name :
                List.of(
                        MemberLayout.IDENTITY_FILE,
                        MemberLayout.TIMELINE_FILE,
                        MemberLayout.FORCED_START_FILE)) {
            ByteString value = new IdentityFile(source.memberDir(), name).read();
            if (!value.isEmpty()) new IdentityFile(stagingDir, name).write(value);
        }
    }

    private void createTokenFile(Path directory) throws IOException {
        if (!Files.exists(directory.resolve(tokenFileName))) {
            Files.createFile(directory.resolve(tokenFileName), Platform.ownerOnlyFile());
        }
        DurableFiles.syncDirectory(directory);
    }

    /** Publishes the data directory atomically and durably. Both stores must be closed. */
    public void commit() throws IOException {
        deleteWorkDirectory();
        EtcdGuard.create(stagingDir.resolve(MemberLayout.SNAP_DIR).resolve(EtcdGuard.SNAP_NAME));
        EtcdGuard.create(stagingDir.resolve(MemberLayout.DEFAULT_WAL_DIR).resolve(EtcdGuard.NAME));
        if (hasSeparateLogDir) EtcdGuard.create(logDir.resolve(EtcdGuard.NAME));
        DurableFiles.publish(stagingEntry(), memberDir);
        committed = true;
        // The path of a descriptor follows the rename.
        Path published = stagingDir.equals(stagingEntry()) ? memberDir : stagingDir;
        // A crash may leave these two empty files behind; nothing reads them after the rename.
        Files.deleteIfExists(published.resolve(tokenFileName));
        if (hasSeparateLogDir) Files.deleteIfExists(logDir.resolve(tokenFileName));
    }

    /** Deletes an unfinished copy, except for the staging directory and the token files. */
    private void discardIncompleteData() throws IOException {
        for (String name : DataDirectory.listNamesExceptLostAndFound(stagingDir)) {
            if (name.equals(tokenFileName)) continue;
            if (hasWorkDir && name.equals(WORK_DIR_NAME)) continue;
            DurableFiles.deleteTree(stagingDir.resolve(name));
        }
        if (!ownsLogDir()) return;
        logDir = resolver.createPrivateDirectory(logDir);
        // The directory may have been replaced until now.
        if (!ownsLogDir()) return;
        for (String name : DataDirectory.listNamesExceptLostAndFound(logDir)) {
            if (!name.equals(tokenFileName)) DurableFiles.deleteTree(logDir.resolve(name));
        }
    }

    /** Releases the target. A command that failed before {@link #begin} leaves nothing behind. */
    @Override
    public void close() throws IOException {
        try (resolver) {
            try (LockFile _ = lock) {
                // The rename may have happened even if the commit failed afterwards.
                if (committed || !Files.exists(stagingEntry())) return;
                if (writingStarted) {
                    deleteWorkDirectory();
                    discardIncompleteData();
                    return;
                }
                for (String name : DataDirectory.listNames(stagingDir)) {
                    DurableFiles.deleteTree(stagingDir.resolve(name));
                }
                Files.delete(stagingEntry());
            }
            if (!dataDirExisted) deleteDataDirIfEmpty();
        }
    }

    private void deleteDataDirIfEmpty() throws IOException {
        Path parent = resolver.resolve(requireNonNull(dataDir.getParent()));
        try {
            Files.deleteIfExists(parent.resolve(requireNonNull(dataDir.getFileName())));
        } catch (DirectoryNotEmptyException e) {
            // Another command has locked it meanwhile.
        }
    }
}
