package io.quorate.engine.server.offline;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.formats.bbolt.BoltCursor;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.formats.bbolt.SnapshotImporter;
import io.quorate.engine.formats.bbolt.SnapshotStatus;
import io.quorate.engine.formats.datadir.EtcdDataDirectory;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.storage.DataDirectory;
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
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Makes the data directory of a member of a new cluster from a snapshot file (UT-03 to UT-05), with
 * any storage plugin. Each member of the new cluster is made so from the same file.
 *
 * <p>Everything is checked before any data is written: configuration, directories, the digest of
 * the file, every page and row of it. The result appears atomically. After a later failure, such as
 * a full disk or a kill, no member starts on the directory until the restore is repeated.
 */
public final class SnapshotRestore {
    /** Where a member of a cluster of its own is, unless it is told. */
    public static final String DEFAULT_PEER_URL = "http://localhost:2380";

    /** The cluster of a member that is told of no other. */
    public static final String DEFAULT_CLUSTER = "default=" + DEFAULT_PEER_URL;

    /**
     * Term of the membership that the members begin with, as if each had been added by an entry.
     */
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
     * What to restore, and whose.
     *
     * @param snapshot the file, or the data directory of an etcd 2.3 to 3.4 that is stopped
     * @param skipHashCheck whether a digest that is missing or wrong is of no matter
     * @param revisionBump how far the revision is raised beyond that of the snapshot, 0 or more; if
     *     raised, all before it counts as compacted
     * @param name of the member
     * @param peerUrls of the member, separated by commas
     * @param initialCluster all members of the new cluster (FL-33)
     * @param token tells clusters with the same URLs apart
     * @param dataDir empty or not there yet
     * @param walDir directory of the log when it has a disk of its own; not there yet
     * @param storage the plugins that hold the two halves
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
     * Restores.
     *
     * @param log hears what is done, in etcd's words, each with its fields
     * @throws ConfigException for a request that does not fit itself or the directories; nothing
     *     was written
     * @throws StorageException for a file that is foreign or damaged, with nothing written; or for
     *     a store that cannot be written
     * @throws IOException for a file that cannot be read
     */
    public static void run(Request request, BiConsumer<String, Map<String, Object>> log)
            throws IOException {
        new SnapshotRestore(request, log).run();
    }

    private void run() throws IOException {
        InitialMembership cluster =
                InitialMembership.of(
                        InitialCluster.parse(request.initialCluster, request.token), request.name);
        try {
            cluster.validate(MemberUrl.parseList(request.peerUrls));
        } catch (InvalidValueException e) {
            throw new ConfigException(e.getMessage(), e);
        }
        List<Member> members = members(cluster);
        checkDirectories();
        PluginRegistry plugins = plugins();
        try (var target = StagedDataDirectory.claim(request.dataDir, request.walDir)) {
            if (EtcdDataDirectory.isEtcdDirectory(request.snapshot)) {
                restoreDirectory(plugins, target, members);
                return;
            }
            try (BoltFile file = BoltFile.open(request.snapshot)) {
                checkDigest(file);
                restore(plugins, target, file, members, Optional.empty(), List.of());
            }
        }
    }

    /**
     * Takes what an etcd had that was stopped: the keys of both APIs, and what its log has more.
     */
    private void restoreDirectory(
            PluginRegistry plugins, StagedDataDirectory target, List<Member> members)
            throws IOException {
        Path database = request.snapshot.resolve("member").resolve("snap").resolve("db");
        boolean hasDatabase = Files.exists(database);
        Path databasePath = hasDatabase ? database : emptyDatabase();
        try (BoltFile file = BoltFile.open(databasePath)) {
            EtcdDataDirectory directory =
                    EtcdDataDirectory.read(
                            request.snapshot,
                            hasDatabase
                                    ? OptionalLong.of(consistentIndex(file))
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

    /** Stands for the keys of the v3 API, of which etcd 2 knew nothing. */
    private static Path emptyDatabase() throws IOException {
        Path file = Files.createTempFile("etcd-2-", ".db");
        try (OutputStream out = Files.newOutputStream(file)) {
            BoltWriter.plan(sink -> sink.beginBucket(utf8(Keyspaces.META.name()))).writeTo(out);
        }
        return file;
    }

    /** Index of the last entry of etcd's log that is in its store. */
    private static long consistentIndex(BoltFile file) {
        byte[] name = utf8("consistent_index");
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
            Optional<V2Store> tree,
            List<byte[]> requests)
            throws IOException {
        SnapshotStatus status = SnapshotStatus.of(file);
        logStep("restoring snapshot");
        SnapshotImporter content =
                new SnapshotImporter(file, members, bumpedRevision(status), tree);
        write(plugins, target.begin(), content, members, requests);
        target.commit();
        logStep("restored snapshot");
    }

    private List<Member> members(InitialMembership cluster) {
        List<Member> members = MemberIds.initialMembers(cluster.urls(), request.token);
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
                    "--bump-revision " + request.revisionBump + " is more than revisions can be");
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
        // Whatever else is wrong with a repeated restore is reported when the target is claimed.
        if (StagedDataDirectory.isIncomplete(request.dataDir)) return true;
        try {
            return StagedDataDirectory.occupied(request.dataDir, Optional.empty()).isEmpty();
        } catch (ConfigException unreadable) {
            return false;
        }
    }

    private PluginRegistry plugins() {
        PluginRegistry plugins = PluginRegistry.load(request.storage.plugins());
        checkDurable(plugins.find(request.storage.log(), Part.LOG));
        checkDurable(plugins.find(request.storage.state(), Part.STATE));
        return plugins;
    }

    private static void checkDurable(StoragePlugin plugin) {
        if (plugin.provider().capabilities().durable()) return;
        throw new ConfigException(
                "storage plugin \""
                        + plugin.name()
                        + "\" keeps nothing when the process ends; choose another one to restore"
                        + " into");
    }

    private void checkDigest(BoltFile file) {
        if (request.skipHashCheck) return;
        Optional<byte[]> expected = file.digest();
        if (expected.isEmpty()) {
            throw new ConfigException("snapshot missing hash but --skip-hash-check=false");
        }
        byte[] actual = file.computeDigest();
        if (Arrays.equals(expected.get(), actual)) return;
        throw new StorageException.CorruptionException(
                "expected sha256 "
                        + decimal(expected.get())
                        + ", got "
                        + decimal(actual)
                        + ": "
                        + file.path()
                        + " is not what was saved; take another copy of the snapshot",
                null);
    }

    /** As Go prints bytes. */
    private static String decimal(byte[] bytes) {
        Integer[] numbers = new Integer[bytes.length];
        for (int i = 0; i < bytes.length; i++) numbers[i] = bytes[i] & 0xFF;
        return Arrays.stream(numbers)
                .map(String::valueOf)
                .collect(Collectors.joining(" ", "[", "]"));
    }

    // ---- writing

    /**
     * @param requests what the members have still to do, as data of log entries
     */
    private void write(
            PluginRegistry plugins,
            DataDirectory directory,
            SnapshotImporter content,
            List<Member> members,
            List<byte[]> requests) {
        try (Stores stores =
                        Stores.open(
                                request.storage,
                                directory,
                                plugins,
                                (timing, nanos) -> {},
                                failure -> {});
                StateStore state = stores.state();
                RaftLog log = stores.log()) {
            long index = members.size();
            long last = index + requests.size();
            log.initialize(identity(members));
            log.append(List.of(), new HardState(FIRST_TERM, 0, 0)).join();
            log.reset(index, FIRST_TERM);
            if (!requests.isEmpty()) {
                log.append(entries(index, requests), new HardState(FIRST_TERM, 0, last)).join();
            }
            try (SnapshotInstaller installer =
                    state.beginInstall(new LogPosition(index, FIRST_TERM))) {
                content.importInto(installer);
                installer.commit();
            }
        }
    }

    private static List<LogEntry> entries(long after, List<byte[]> requests) {
        List<LogEntry> entries = new ArrayList<>();
        for (byte[] request : requests) {
            long index = after + 1 + entries.size();
            entries.add(new LogEntry(index, FIRST_TERM, EntryType.NORMAL.ordinal(), request));
        }
        return entries;
    }

    private LogIdentity identity(List<Member> members) {
        Member self =
                members.stream()
                        .filter(member -> member.name().equals(request.name))
                        .findFirst()
                        .orElseThrow();
        return new LogIdentity(
                MemberIds.cluster(members.stream().map(Member::id).toList()), self.id());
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
