package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.LogFields;
import io.quorate.engine.formats.bbolt.BoltCursor;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.formats.bbolt.SnapshotExporter;
import io.quorate.engine.formats.bbolt.SnapshotImporter;
import io.quorate.engine.formats.bbolt.SnapshotStatus;
import io.quorate.engine.formats.datadir.EtcdDataDirectory;
import io.quorate.engine.server.compat.ScratchFile;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.engine.settings.ClusteringSettings;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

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
    public static final String DEFAULT_PEER_URL =
            ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS.defaultValue();

    /** The default initial cluster, which has a single member. */
    public static final String DEFAULT_CLUSTER = ClusteringSettings.INITIAL_CLUSTER.defaultValue();

    private final Request request;
    private final RestoredMember member;
    private final BiConsumer<String, Map<String, Object>> log;
    private boolean logTruncated;
    private long sourceRevision;

    private SnapshotRestore(Request request, BiConsumer<String, Map<String, Object>> log) {
        this.request = request;
        this.member = request.member();
        this.log = log;
    }

    /**
     * The restore parameters.
     *
     * @param snapshot a snapshot file, the data directory of a stopped etcd 2.3 to 3.4, or {@code
     *     member/snap/db} in that of a stopped Quorate member
     * @param skipHashCheck whether to ignore a missing or wrong digest, and to accept the valid
     *     prefix of a damaged Raft log
     */
    public record Request(Path snapshot, boolean skipHashCheck, RestoredMember member) {}

    /**
     * Runs the restore.
     *
     * @param log receives progress messages, which match etcd's, with their fields
     * @return a warning if a part of the Raft log was left out
     * @throws ConfigException if the request is invalid or a directory is unsuitable; nothing has
     *     been written
     * @throws StorageException if the file is corrupt or not a snapshot, in which case nothing has
     *     been written, or if a store cannot be written
     * @throws IOException if the file cannot be read
     */
    public static Optional<String> run(Request request, BiConsumer<String, Map<String, Object>> log)
            throws IOException {
        var restore = new SnapshotRestore(request, log);
        restore.run();
        if (!restore.logTruncated) return Optional.empty();
        return Optional.of(
                "the Raft log is damaged, or was copied while the member was running; only its valid prefix was restored, and writes after revision %d are lost. Take backups with \"etcdctl snapshot save\""
                        .formatted(restore.sourceRevision));
    }

    private void run() throws IOException {
        var target = new RestoredMemberWriter(member, log);
        if (Files.isDirectory(request.snapshot)
                && MemberLayout.of(request.snapshot).hasQuorateData()) {
            throw new ConfigException(
                    ("%s is a data directory, not a snapshot; copy it with \"etcdutl backup"
                                    + " --with-v3 --data-dir %1$s --backup-dir %s\"")
                            .formatted(request.snapshot, member.dataDir()));
        }
        target.checkDirectories();
        PluginRegistry plugins = PluginRegistry.load(member.storage().plugins());
        target.checkPlugins(plugins);
        try (var staging = StagedDataDirectory.acquire(member.dataDir(), member.walDir())) {
            if (EtcdDataDirectory.isEtcdDirectory(request.snapshot)) {
                restoreFromEtcdDirectory(plugins, staging, target);
                return;
            }
            Optional<Path> sourceDir = dataDirWithoutDatabase(request.snapshot);
            try (BoltFile file =
                    sourceDir.isPresent()
                            ? export(sourceDir.get(), staging.scratchPath())
                            : BoltFile.open(request.snapshot)) {
                if (sourceDir.isEmpty()) checkDigest(file);
                restore(plugins, staging, file, target, Optional.empty(), List.of());
            }
        }
    }

    /**
     * Returns the data directory of a Quorate member if the path names its {@code member/snap/db}.
     * Recovery procedures for etcd restore that file, which Quorate does not have.
     */
    private static Optional<Path> dataDirWithoutDatabase(Path path) {
        Path file = path.toAbsolutePath();
        if (Files.exists(file)) return Optional.empty();
        return MemberLayout.ofEtcdDatabase(file)
                .filter(layout -> Files.isDirectory(layout.stateDir()))
                .map(MemberLayout::dataDir);
    }

    /** Returns a snapshot of a stopped member, including the entries it has not applied. */
    private BoltFile export(Path dataDir, Path scratch) throws IOException {
        ServerConfig.Storage storage = member.storage();
        var backup =
                new MemberBackup.Request(
                        dataDir, Optional.empty(), scratch, Optional.empty(), true, storage);
        try {
            MemberBackup.run(backup);
        } catch (StorageException.CorruptionException e) {
            if (!request.skipHashCheck) throw e;
            // If the damage is not in the log, this fails in the same way.
            DurableFiles.deleteTree(scratch);
            try {
                MemberBackup.runWithLogPrefix(backup);
            } catch (ConfigException prefixWithoutMember) {
                e.addSuppressed(prefixWithoutMember);
                throw e;
            }
            logTruncated = true;
        }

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
            PluginRegistry plugins, StagedDataDirectory staging, RestoredMemberWriter target)
            throws IOException {
        Path database = MemberLayout.of(request.snapshot).etcdDatabase();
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
                    staging,
                    file,
                    target,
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

    /** Returns a number in the meta bucket, or 0 if it is absent. */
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
            StagedDataDirectory staging,
            BoltFile file,
            RestoredMemberWriter target,
            Optional<V2Store> v2Store,
            List<byte[]> unappliedRequests)
            throws IOException {
        sourceRevision = SnapshotStatus.verify(file);
        logStep("restoring snapshot");
        SnapshotImporter importer =
                new SnapshotImporter(
                        file, target.members(), target.revision(sourceRevision), v2Store);
        target.writeStores(plugins, staging, importer, unappliedRequests);
        staging.commit();
        logStep("restored snapshot");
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
        return IntStream.range(0, bytes.length)
                .mapToObj(i -> String.valueOf(bytes[i] & 0xFF))
                .collect(Collectors.joining(" ", "[", "]"));
    }

    private void logStep(String message) {
        log.accept(
                message,
                LogFields.of(
                        "path",
                        request.snapshot,
                        "wal-dir",
                        new MemberLayout(member.dataDir(), member.walDir()).configuredLogDir(),
                        "data-dir",
                        member.dataDir(),
                        "snap-dir",
                        MemberLayout.of(member.dataDir()).stateDir()));
    }
}
