package io.quorate.engine.server.storage;

import static io.quorate.engine.server.storage.MemberLayout.AUTOMATION_DIR;
import static io.quorate.engine.server.storage.MemberLayout.INCOMPLETE_MEMBER_DIR;
import static io.quorate.engine.server.storage.MemberLayout.MEMBER_DIR;
import static io.quorate.engine.server.storage.MemberLayout.PROXY_DIR;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.FileErrors;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.Platform;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The validated log and state directories of a member, accessible only to their owner. Validation
 * precedes any write, so a rejected directory is left unchanged. See {@link MemberLayout}.
 */
public final class DataDirectory {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private final Path dataDir;
    private final Path log;
    private final Path state;
    private final boolean isNew;

    private DataDirectory(Path dataDir, Path log, Path state, boolean isNew) {
        this.dataDir = dataDir;
        this.log = log;
        this.state = state;
        this.isNew = isNew;
    }

    /** Returns the directories for a new member, without accessing the file system. */
    static DataDirectory ofNewMember(Path dataDir, Path log, Path state) {
        return new DataDirectory(dataDir, log, state, true);
    }

    /**
     * Validates the data directory without modifying it.
     *
     * @throws ConfigException if this server must not use the directory
     */
    public static DataDirectory inspect(ServerConfig config) {
        MemberLayout layout = MemberLayout.of(config);
        Path dataDir = config.dataDir();
        requireSeparateLogDir(dataDir, layout.configuredLogDir());
        Set<String> names = listNames(dataDir);
        requireComplete(dataDir);
        requireNoMisplacedData(dataDir);
        boolean hasMember = names.contains(MEMBER_DIR);
        for (String name : names) {
            if (Set.of(
                            MEMBER_DIR,
                            PROXY_DIR,
                            AUTOMATION_DIR,
                            MemberLayout.FIXTURES_DIR,
                            MemberLayout.STAGING_LOCK_FILE)
                    .contains(name)) {
                continue;
            }
            LOG.log(
                    System.Logger.Level.WARNING,
                    "found invalid file under data directory",
                    LogFields.of("filename", name, "data-dir", dataDir));
        }
        if (names.contains(PROXY_DIR)) {
            throw new ConfigException(
                    hasMember
                            ? "invalid datadir; both member and proxy directories exist"
                            : "v2 http proxy has already been deprecated in 3.6 (" + dataDir + ")");
        }
        requireSingleFormat(layout);
        Map<String, Object> fields =
                LogFields.of("data-dir", dataDir, "dir-type", hasMember ? "member" : "empty");
        LOG.log(
                System.Logger.Level.INFO,
                hasMember
                        ? "server has already been initialized"
                        : "Initialize and start etcd server",
                fields);
        return new DataDirectory(dataDir, layout.logDir(), layout.stateDir(), layout.isEmpty());
    }

    /** Returns whether there is no data yet, in either format. */
    public boolean isNew() {
        return isNew;
    }

    public Path logDir() {
        return log;
    }

    public Path stateDir() {
        return state;
    }

    /** Returns the path of the temporary file for a snapshot received from upstream etcd. */
    public Path incomingSnapshotFile() {
        return MemberLayout.of(dataDir).incomingSnapshotFile();
    }

    /** Creates missing directories, and warns about existing ones that other users can access. */
    void createDirectories() {
        for (Path path : List.of(dataDir, log, state)) {
            try {
                if (Files.isDirectory(path)) {
                    warnIfNotOwnerOnly(path);
                } else {
                    DurableFiles.createDirectories(path, Platform.ownerOnlyDirectory());
                }
            } catch (IOException e) {
                throw new ConfigException(
                        "cannot access data directory: mkdir " + path + ": " + FileErrors.reason(e),
                        e);
            }
        }
        if (!Files.isWritable(dataDir)) {
            throw new ConfigException(
                    "cannot access data directory: open "
                            + dataDir.resolve(".touch")
                            + ": permission denied");
        }
    }

    /**
     * Logs a warning if this operating system cannot keep a member's data through a power failure.
     */
    public static void warnIfForDevelopmentOnly() {
        if (Platform.canSyncDirectories()) return;
        LOG.log(
                System.Logger.Level.WARNING,
                "a member on Windows is for development and tests only, because a power failure can lose its data; use Linux in production");
    }

    private static void warnIfNotOwnerOnly(Path path) throws IOException {
        Optional<String> permissions = Platform.modeOf(path);
        if (permissions.isEmpty() || permissions.get().endsWith("------")) return;
        LOG.log(
                System.Logger.Level.WARNING,
                "check file permission",
                LogFields.of(
                        "error",
                        "directory \"%s\" exist, but the permission is \"d%s\". The recommended permission is \"-rwx------\" to prevent possible unprivileged access to the data"
                                .formatted(path, permissions.get())));
    }

    /**
     * Validates a data directory for offline tools, which have no server configuration.
     *
     * @throws ConfigException if the directory was written by etcd or by a newer release, or is
     *     incomplete
     */
    public static void requireQuorateFormat(Path dataDir) {
        requireComplete(dataDir);
        MemberLayout layout = MemberLayout.of(dataDir);
        if (MemberReplacement.isPending(layout)) {
            throw new ConfigException(
                    "a conversion of %s is running or was interrupted; start the member to complete it"
                            .formatted(dataDir));
        }
        if (!layout.isEtcdFormat()) return;
        throw new ConfigException(
                dataDir
                        + " was written by etcd; use etcd's own tools, or first start this"
                        + " release's etcd on it, which converts it in place");
    }

    /**
     * Rejects a WAL directory whose files the next start would mistake for other data.
     *
     * @throws ConfigException if it lies under a reserved name in the data directory
     */
    static void requireSeparateLogDir(Path dataDir, Path logDir) {
        Path data = dataDir.toAbsolutePath().normalize();
        MemberLayout layout = MemberLayout.of(data);
        Path log = logDir.toAbsolutePath().normalize();
        if (Stream.of(
                        layout.stateDir(),
                        layout.indexDir(),
                        layout.snapDir(),
                        data.resolve(PROXY_DIR),
                        data.resolve(MemberLayout.STAGING_LOCK_FILE),
                        data.resolve(INCOMPLETE_MEMBER_DIR))
                .anyMatch(log::startsWith)) {
            throw new ConfigException(
                    "the WAL directory %s overlaps the data in %s; use a separate directory"
                            .formatted(logDir, dataDir));
        }
    }

    /**
     * Rejects a path that is one level below or above a data directory of Quorate or etcd, and
     * would look like an empty one.
     *
     * @throws ConfigException if it has no initialized member, but it or a subdirectory holds a
     *     member's data
     */
    public static void requireNoMisplacedData(Path dataDir) {
        requireNotMemberDir(dataDir);
        if (holdsMemberFiles(dataDir.resolve(MEMBER_DIR))
                || Files.exists(dataDir.resolve(AUTOMATION_DIR))) {
            return;
        }
        for (String name : listNames(dataDir)) {
            Path subdirectory = dataDir.resolve(name);
            // A conversion and a restore stage their results in these.
            if (name.equals(MEMBER_DIR) || name.equals(INCOMPLETE_MEMBER_DIR)) continue;
            if (!holdsMemberFiles(subdirectory.resolve(MEMBER_DIR))) continue;
            throw new ConfigException(
                    "%1$s has no member, but its subdirectory %2$s holds a member's data; to use that data, set --data-dir or ETCD_DATA_DIR to %2$s. To start without it, move it out of %1$s"
                            .formatted(dataDir, subdirectory));
        }
    }

    private static boolean holdsMemberFiles(Path directory) {
        Path snapDir = directory.resolve(MemberLayout.SNAP_DIR);
        // A restored member has no descriptor until its first start, and etcd 2 has no database.
        return Files.isRegularFile(directory.resolve(MemberLayout.DESCRIPTOR_FILE))
                || Files.isRegularFile(snapDir.resolve(MemberLayout.ETCD_DATABASE))
                || (Files.isDirectory(snapDir)
                        && Stream.of(MemberLayout.STATE_DIR, MemberLayout.DEFAULT_WAL_DIR)
                                .map(directory::resolve)
                                .anyMatch(Files::isDirectory));
    }

    private static void requireNotMemberDir(Path dataDir) {
        if (!holdsMemberFiles(dataDir) || Files.exists(dataDir.resolve(MEMBER_DIR))) return;
        Path path = MemberLayout.canonical(dataDir);
        throw new ConfigException(
                dataDir
                        + " is the \"member\" directory of a data directory; "
                        + (path.endsWith(MEMBER_DIR)
                                ? "use --data-dir=" + path.getParent()
                                : "move its files to " + dataDir.resolve(MEMBER_DIR)));
    }

    private static void requireComplete(Path dataDir) {
        if (!StagedDataDirectory.isIncomplete(dataDir)) return;
        throw new ConfigException(
                dataDir
                        + " is incomplete: the \"snapshot restore\", \"migrate --into\" or"
                        + " \"backup\" that writes it has failed, was interrupted, or is still"
                        + " running; run that command again, or remove "
                        + dataDir.resolve(INCOMPLETE_MEMBER_DIR)
                        + " to start without its data");
    }

    /** Rejects a directory in which either program may have the newer data. */
    private static void requireSingleFormat(MemberLayout layout) {
        if (!layout.hasQuorateData()) return;
        if (layout.etcdSegments().isEmpty() && !hasUsedEtcdDatabase(layout)) return;
        throw new ConfigException(
                ("%s holds data of both Quorate and etcd. To use Quorate's data, move %s and etcd's"
                                + " WAL files (%s/*-*.wal) elsewhere. To use etcd's, move %s, %s and the log"
                                + " in %s elsewhere")
                        .formatted(
                                layout.dataDir(),
                                layout.snapDir(),
                                layout.walDir(),
                                layout.descriptorFile(),
                                layout.stateDir(),
                                layout.logDir()));
    }

    /** If only the WAL has an {@link EtcdGuard}, etcd creates an empty database and exits. */
    private static boolean hasUsedEtcdDatabase(MemberLayout layout) {
        Path database = layout.etcdDatabase();
        if (database.toFile().length() == 0) return false;
        byte[] keyBucket = Keyspaces.KEY.name().getBytes(StandardCharsets.UTF_8);
        try (BoltFile file = BoltFile.open(database)) {
            return file.bucketNames().stream().anyMatch(name -> Arrays.equals(name, keyBucket));
        } catch (IOException | StorageException e) {
            return true;
        }
    }

    /**
     * Keeps etcd from starting on a directory whose stores are open, and deletes the empty database
     * of an earlier attempt, which a backup script could mistake for the member's data.
     */
    public static void guardAgainstEtcd(MemberLayout layout) {
        try {
            EtcdGuard.install(layout);
            if (!hasUsedEtcdDatabase(layout)) Files.deleteIfExists(layout.etcdDatabase());
        } catch (IOException e) {
            throw StorageException.of(
                    "cannot write to " + layout.snapDir() + " or " + layout.walDir(), e);
        }
    }

    /** Returns the names in a directory, excluding the {@code lost+found} of a mount point. */
    static Set<String> listNamesExceptLostAndFound(Path directory) {
        Set<String> names = new TreeSet<>(listNames(directory));
        names.remove("lost+found");
        return names;
    }

    /** Returns the names in a directory, or an empty set if it does not exist. */
    public static Set<String> listNames(Path path) {
        try (Stream<Path> entries = Files.list(path)) {
            Set<String> names = new TreeSet<>();
            entries.forEach(entry -> names.add(entry.getFileName().toString()));
            return names;
        } catch (NoSuchFileException e) {
            return Set.of();
        } catch (IOException e) {
            throw new ConfigException(
                    "failed to list data directory " + path + ": " + FileErrors.reason(e), e);
        }
    }
}
