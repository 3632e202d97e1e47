package io.quorate.engine.server.offline;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.formats.bbolt.BoltCursor;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.formats.bbolt.SnapshotExporter;
import io.quorate.engine.formats.bbolt.SnapshotImporter;
import io.quorate.engine.formats.bbolt.SnapshotStatus;
import io.quorate.engine.formats.datadir.EtcdDataDirectory;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.compat.ScratchFile;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Creates the data directory of a member of a new cluster from a snapshot file, with any storage
 * plugin. Every member of the new cluster is restored from the same file.
 *
 * <p>The configuration, the directories, the file's digest and all its pages and records are
 * verified before any data is written. The result appears atomically. After a later failure, such
 * as a full disk or a kill, no member can start on the directory until the restore is repeated.
 */
public final class SnapshotRestore {
    /** The default peer URL. */
    public static final String DEFAULT_PEER_URL = "http://localhost:2380";

    /** The default initial cluster, which has a single member. */
    public static final String DEFAULT_CLUSTER = ServerConfig.Bootstrap.DEFAULT_CLUSTER;

    /** The term of the initial membership, as if each member had been added by a log entry. */
    private static final long FIRST_TERM = 1;

    private final Request request;
    private final BiConsumer<String, Map<String, Object>> log;
    private final Path logDir;
    private final Path stateDir;

    private SnapshotRestore(Request request, BiConsumer<String, Map<String, Object>> log) {
        this.request = request;
        this.log = log;
        this.logDir = request.walDir.orElseGet(() -> ServerConfig.logDir(request.dataDir));
        this.stateDir = ServerConfig.stateDir(request.dataDir);
    }

    /**
     * The restore parameters.
     *
     * @param snapshot a snapshot file, the data directory of a stopped etcd 2.3 to 3.4, or {@code
     *     member/snap/db} in that of a stopped Quorate member
     * @param skipHashCheck whether to ignore a missing or wrong digest
     * @param revisionBump the non-negative amount to add to the snapshot's revision; if positive,
     *     all earlier revisions are marked compacted
     * @param name the member name
     * @param peerUrls the member's peer URLs, comma-separated
     * @param initialCluster all members of the new cluster, as for {@code --initial-cluster}
     * @param token distinguishes clusters with the same URLs
     * @param dataDir the data directory to create; must be empty or absent
     * @param walDir a separate WAL directory, if any; must be absent
     * @param storage the plugins for the log and the state store
     */
    public record Request(
            Path snapshot,
            boolean skipHashCheck,
            long revisionBump,
            String name,
            String peerUrls,
            String initialCluster,
            String token,
            Path dataDir,
            Optional<Path> walDir,
            ServerConfig.Storage storage) {}

    /**
     * Runs the restore.
     *
     * @param log receives progress messages, which match etcd's, with their fields
     * @throws ConfigException if the request is invalid or a directory is unsuitable; nothing has
     *     been written
     * @throws StorageException if the file is corrupt or not a snapshot, in which case nothing has
     *     been written, or if a store cannot be written
     * @throws IOException if the file cannot be read
     */
    public static void run(Request request, BiConsumer<String, Map<String, Object>> log)
            throws IOException {
        new SnapshotRestore(request, log).run();
    }

    private void run() throws IOException {
        InitialMembership membership =
                InitialMembership.of(
                        InitialCluster.parse(request.initialCluster, request.token), request.name);
        try {
            membership.validate(MemberUrl.parseList(request.peerUrls));
        } catch (InvalidValueException e) {
            throw new ConfigException(e.getMessage(), e);
        }
        List<Member> members = initialMembers(membership);
        if (Files.isDirectory(request.snapshot)
                && new MemberLayout(request.snapshot, Optional.empty()).hasQuorateData()) {
            throw new ConfigException(
                    ("%s is a data directory, not a snapshot; copy it with \"etcdutl backup"
                                    + " --with-v3 --data-dir %1$s --backup-dir %s\"")
                            .formatted(request.snapshot, request.dataDir));
        }
        checkDirectories();
        PluginRegistry plugins = loadPlugins();
        try (var target = StagedDataDirectory.acquire(request.dataDir, request.walDir)) {
            if (EtcdDataDirectory.isEtcdDirectory(request.snapshot)) {
                restoreFromEtcdDirectory(plugins, target, members);
                return;
            }
            Optional<Path> sourceDir = dataDirWithoutDatabase(request.snapshot);
            try (BoltFile file =
                    sourceDir.isPresent()
                            ? export(sourceDir.get(), target.scratchPath())
                            : BoltFile.open(request.snapshot)) {
                if (sourceDir.isEmpty()) checkDigest(file);
                restore(plugins, target, file, members, Optional.empty(), List.of());
            }
        }
    }

    /**
     * Returns the data directory of a Quorate member if the path names its {@code member/snap/db}.
     * Recovery procedures for etcd restore that file, which Quorate does not have.
     */
    private static Optional<Path> dataDirWithoutDatabase(Path path) {
        Path file = path.toAbsolutePath();
        if (!file.endsWith("member/snap/db") || Files.exists(file)) return Optional.empty();
        return Optional.of(file.resolve("../../..").normalize())
                .filter(dataDir -> Files.isDirectory(ServerConfig.stateDir(dataDir)));
    }

    /** Returns a snapshot of a stopped member, including the entries it has not applied. */
    private BoltFile export(Path dataDir, Path scratch) throws IOException {
        ServerConfig.Storage storage = request.storage;
        MemberBackup.run(
                new MemberBackup.Request(
                        dataDir, Optional.empty(), scratch, Optional.empty(), true, storage));

        try (var copy =
                        OfflineState.open(
                                scratch, storage.plugins(), storage.settings(), Duration.ZERO);
                ReadView view = copy.store().view();
                ScratchFile file =
                        ScratchFile.write(scratch.resolve("db"), out -> export(view, out))) {
            return file.openBoltFile();
        }
    }

    private static void export(ReadView view, OutputStream file) throws IOException {
        OutputStream out = new BufferedOutputStream(file);
        BoltWriter.plan(new SnapshotExporter(view)).writeTo(out);
        out.flush();
    }

    /**
     * Restores from a stopped etcd's data directory: the v2 and v3 keys, plus the unapplied entries
     * of its WAL.
     */
    private void restoreFromEtcdDirectory(
            PluginRegistry plugins, StagedDataDirectory target, List<Member> members)
            throws IOException {
        Path database = request.snapshot.resolve("member").resolve("snap").resolve("db");
        boolean hasDatabase = Files.exists(database);
        Path databasePath = hasDatabase ? database : createEmptyDatabase();
        try (BoltFile file = BoltFile.open(databasePath)) {
            // Only etcd 3.5 and later store the term. Members that are restored separately diverge.
            if (metaValue(file, "term") > 0) {
                throw new StorageException.IncompatibleFormatException(
                        request.snapshot
                                + " was written by etcd 3.5 or newer; start this release's etcd on"
                                + " the directory, which converts it in place, or restore a"
                                + " snapshot from \"etcdctl snapshot save\"");
            }
            EtcdDataDirectory directory =
                    EtcdDataDirectory.read(
                            request.snapshot,
                            hasDatabase
                                    ? OptionalLong.of(metaValue(file, "consistent_index"))
                                    : OptionalLong.empty());
            directory.warnings().forEach(this::logStep);
            restore(
                    plugins,
                    target,
                    file,
                    members,
                    Optional.of(directory.v2Store()),
                    directory.unappliedV3Requests());
        } finally {
            if (!hasDatabase) Files.delete(databasePath);
        }
    }

    /** Creates an empty v3 database for etcd 2, which has none. */
    private static Path createEmptyDatabase() throws IOException {
        Path file = Files.createTempFile("etcd-2-", ".db");
        try (OutputStream out = Files.newOutputStream(file)) {
            BoltWriter.plan(sink -> sink.beginBucket(utf8(Keyspaces.META.name()))).writeTo(out);
        }
        return file;
    }

    /** Returns the index of the last log entry that etcd applied to its database. */
    private static long metaValue(BoltFile file, String key) {
        byte[] name = utf8(key);
        try (BoltCursor meta = file.cursor(utf8(Keyspaces.META.name()), name, null)) {
            boolean found = meta.next() && Arrays.equals(meta.key(), name);
            return found ? ByteBuffer.wrap(meta.value()).getLong() : 0;
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void restore(
            PluginRegistry plugins,
            StagedDataDirectory target,
            BoltFile file,
            List<Member> members,
            Optional<V2Store> v2Store,
            List<byte[]> unappliedRequests)
            throws IOException {
        SnapshotStatus status = SnapshotStatus.of(file);
        logStep("restoring snapshot");
        SnapshotImporter importer =
                new SnapshotImporter(file, members, bumpedRevision(status), v2Store);
        writeStores(plugins, target.begin(), importer, members, unappliedRequests);
        target.commit();
        logStep("restored snapshot");
    }

    private List<Member> initialMembers(InitialMembership membership) {
        List<Member> members = MemberIds.initialMembers(membership.peerUrlsByName(), request.token);
        for (int i = 1; i < members.size(); i++) {
            long id = members.get(i).id();
            if (id == members.get(i - 1).id()) {
                throw new ConfigException(
                        "member exists with identical ID " + Long.toHexString(id));
            }
        }
        return members;
    }

    private OptionalLong bumpedRevision(SnapshotStatus status) {
        if (request.revisionBump == 0) return OptionalLong.empty();
        long revision = status.revision() + request.revisionBump;
        if (revision < status.revision()) {
            throw new ConfigException(
                    "--bump-revision " + request.revisionBump + " would overflow the revision");
        }
        log.accept(
                "bumping latest revision",
                LogFields.of(
                        "latest-revision",
                        status.revision(),
                        "bump-amount",
                        request.revisionBump,
                        "new-latest-revision",
                        revision));
        log.accept("marking revision compacted", LogFields.of("revision", revision));
        return OptionalLong.of(revision);
    }

    // ---- checks

    private void checkDirectories() {
        if (!isDataDirAvailable()) {
            throw new ConfigException(
                    "data-dir \"" + request.dataDir + "\" not empty or could not be read");
        }
        boolean isRetry = StagedDataDirectory.isIncomplete(request.dataDir);
        if (request.walDir.isPresent() && Files.exists(logDir) && !isRetry) {
            throw new ConfigException("wal-dir \"" + logDir + "\" exists");
        }
    }

    private boolean isDataDirAvailable() {
        // Other problems with a retried restore are reported when the target directory is locked.
        if (StagedDataDirectory.isIncomplete(request.dataDir)) return true;
        try {
            return StagedDataDirectory.findNonEmptyTarget(request.dataDir, Optional.empty())
                    .isEmpty();
        } catch (ConfigException unreadable) {
            return false;
        }
    }

    private PluginRegistry loadPlugins() {
        PluginRegistry plugins = PluginRegistry.load(request.storage.plugins());
        checkDurable(Stores.selectedPlugin(request.storage, plugins, Part.LOG));
        checkDurable(Stores.selectedPlugin(request.storage, plugins, Part.STATE));
        Stores.rejectUnselectedDecorator(request.storage, plugins);
        return plugins;
    }

    private static void checkDurable(StoragePlugin plugin) {
        if (plugin.provider().capabilities().durable()) return;
        throw new ConfigException(
                "storage plugin \""
                        + plugin.name()
                        + "\" does not persist data; choose a durable plugin to restore"
                        + " into");
    }

    private void checkDigest(BoltFile file) {
        if (request.skipHashCheck) return;
        Optional<byte[]> expected = file.storedDigest();
        if (expected.isEmpty()) {
            throw new ConfigException("snapshot missing hash but --skip-hash-check=false");
        }
        byte[] actual = file.computeDigest();
        if (Arrays.equals(expected.get(), actual)) return;
        throw new StorageException.CorruptionException(
                "expected sha256 "
                        + formatGoBytes(expected.get())
                        + ", got "
                        + formatGoBytes(actual)
                        + ": "
                        + file.path()
                        + " is corrupt; use another copy of the snapshot",
                null);
    }

    /** Formats bytes as Go prints a byte slice. */
    private static String formatGoBytes(byte[] bytes) {
        Integer[] numbers = new Integer[bytes.length];
        for (int i = 0; i < bytes.length; i++) numbers[i] = bytes[i] & 0xFF;
        return Arrays.stream(numbers)
                .map(String::valueOf)
                .collect(Collectors.joining(" ", "[", "]"));
    }

    // ---- writing

    /**
     * Writes the log and the state store.
     *
     * @param unappliedRequests the payloads of log entries that the members have yet to apply
     */
    private void writeStores(
            PluginRegistry plugins,
            DataDirectory directory,
            SnapshotImporter importer,
            List<Member> members,
            List<byte[]> unappliedRequests) {
        try (Stores stores =
                        Stores.open(
                                request.storage,
                                directory,
                                plugins,
                                MemoryBudget.ofMaxHeap(),
                                (timing, nanos) -> {},
                                failure -> {});
                StateStore state = stores.state();
                RaftLog log = stores.log()) {
            long index = members.size();
            long lastIndex = index + unappliedRequests.size();
            log.initialize(logIdentity(members));
            log.append(List.of(), new HardState(FIRST_TERM, 0, 0)).join();
            log.reset(index, FIRST_TERM);
            if (!unappliedRequests.isEmpty()) {
                log.append(
                                toLogEntries(index, unappliedRequests),
                                new HardState(FIRST_TERM, 0, lastIndex))
                        .join();
            }
            try (SnapshotInstaller installer =
                    state.beginInstall(new LogPosition(index, FIRST_TERM))) {
                importer.importInto(installer);
                installer.commit();
            }
        }
    }

    private static List<LogEntry> toLogEntries(long baseIndex, List<byte[]> unappliedRequests) {
        List<LogEntry> entries = new ArrayList<>();
        for (byte[] request : unappliedRequests) {
            long index = baseIndex + 1 + entries.size();
            entries.add(new LogEntry(index, FIRST_TERM, EntryType.NORMAL.ordinal(), request));
        }
        return entries;
    }

    private LogIdentity logIdentity(List<Member> members) {
        Member self =
                members.stream()
                        .filter(member -> member.name().equals(request.name))
                        .findFirst()
                        .orElseThrow();
        return new LogIdentity(
                MemberIds.clusterId(members.stream().map(Member::id).toList()), self.id());
    }

    private void logStep(String message) {
        log.accept(
                message,
                LogFields.of(
                        "path",
                        request.snapshot,
                        "wal-dir",
                        logDir,
                        "data-dir",
                        request.dataDir,
                        "snap-dir",
                        stateDir));
    }
}
