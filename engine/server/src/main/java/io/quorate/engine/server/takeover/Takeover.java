package io.quorate.engine.server.takeover;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltStateStore;
import io.quorate.engine.formats.bbolt.SnapshotImporter;
import io.quorate.engine.formats.datadir.EtcdMember;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.DiskSpace;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.MemberReplacement;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.settings.ClusteringSettings;
import io.quorate.engine.state.membership.Membership;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * Replaces the files of a stopped etcd member with a Raft log and a state store of the same
 * content. To its peers, the member has merely restarted.
 *
 * <p>A {@link MemberReplacement} makes the change atomic and keeps etcd's files, which a member
 * with a storage decorator then deletes. After a failure, etcd can still start on the directory.
 */
public final class Takeover {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final String V2_GUIDE = "docs/operations/migrate-v2-data.md";

    private final ServerConfig config;
    private final PluginRegistry plugins;
    private final long storageBytes;
    private final MemberLayout layout;
    private final Path database;

    private Takeover(ServerConfig config, PluginRegistry plugins, long storageBytes) {
        this.config = config;
        this.plugins = plugins;
        this.storageBytes = storageBytes;
        this.layout = MemberLayout.of(config);
        this.database = layout.etcdDatabase();
    }

    /**
     * Converts the data directory if it is in etcd's format. The caller must hold the member's
     * lock.
     *
     * @throws ConfigException if the directory or the configuration does not allow a takeover
     * @throws StorageException if etcd is running, its data is corrupt, or disk space or memory is
     *     insufficient
     */
    public static void runIfNeeded(ServerConfig config, PluginRegistry plugins, long storageBytes) {
        ifNeeded(config, () -> new Takeover(config, plugins, storageBytes).run());
    }

    /**
     * Makes the checks of {@link #runIfNeeded} that are possible while etcd is running. They do not
     * read the WAL. Changes nothing.
     */
    public static void checkIfNeeded(ServerConfig config, PluginRegistry plugins) {
        ifNeeded(config, () -> new Takeover(config, plugins, 0).check());
    }

    private interface Step {
        void run() throws IOException;
    }

    private static void ifNeeded(ServerConfig config, Step step) {
        if (!MemberLayout.of(config).isEtcdFormat()) return;
        String failure = "cannot take over the etcd data directory " + config.dataDir();
        try {
            step.run();
        } catch (IOException e) {
            throw StorageException.of(failure, e);
        } catch (UncheckedIOException e) {
            throw StorageException.of(failure, Objects.requireNonNull(e.getCause()));
        }
    }

    private void check() throws IOException {
        requireSuitableConfiguration();
        if (layout.etcdSegments().isEmpty()) {
            requireNeverBootstrapped();
            return;
        }
        requireSupportedRelease();
        // Free pages and old WAL files are not copied, so this is an upper bound.
        long logBytes = DiskSpace.sizeOf(layout.walDir());
        try {
            MemberConverter.requireSpace(
                    layout.walDir(), logBytes, layout.snapDir(), Files.size(database));
        } catch (StorageException.NoSpaceException e) {
            LOG.log(
                    WARNING,
                    "the disk may be too small for the takeover",
                    LogFields.of("error", String.valueOf(e.getMessage())));
        }
    }

    private void requireSuitableConfiguration() {
        requireNoSidecar();
        requireDurable(config.storage().log(), Part.LOG);
        requireDurable(config.storage().state(), Part.STATE);
    }

    private void run() throws IOException {
        requireSuitableConfiguration();
        long startNanos = System.nanoTime();
        try (var replacement =
                MemberReplacement.begin(layout, MemberReplacement.Kind.TAKEOVER, () -> {})) {
            LOG.log(
                    INFO,
                    "taking over etcd data directory",
                    LogFields.of("data-dir", layout.dataDir(), "wal-dir", layout.walDir()));
            if (layout.etcdSegments().isEmpty()) requireNeverBootstrapped();
            else convert(replacement.stageStores());
            List<Path> backups = replacement.commit(MemberDescriptor.of(config));
            LOG.log(
                    INFO,
                    "took over etcd data directory",
                    LogFields.of(
                            "original-files",
                            backups.stream().map(Path::toString).toList(),
                            "took",
                            Duration.ofNanos(System.nanoTime() - startNanos)));
            LOG.log(
                    WARNING,
                    "the data directory is no longer in etcd's format; disable tools that inspect"
                            + " etcd's files, such as etcd-backup-restore, which can take it for"
                            + " corrupt and delete it",
                    LogFields.of("data-dir", layout.dataDir()));
        }
    }

    private void requireNoSidecar() {
        Path dataDir = layout.dataDir().toAbsolutePath().normalize();
        Path marker = dataDir.resolveSibling("safe_guard");
        if (!Files.exists(marker)) return;
        throw new ConfigException(
                ("%1$s shows that Gardener's etcd-backup-restore manages %2$s, which it would delete"
                                + " once it is no longer in etcd's format; remove that sidecar, and"
                                + " then delete %1$s")
                        .formatted(marker, dataDir));
    }

    private void requireDurable(String plugin, Part part) {
        if (plugins.findStoragePlugin(plugin, part).provider().capabilities().durable()) return;
        throw new ConfigException(
                ("%s holds etcd's data, but storage plugin \"%s\" does not persist data; choose a"
                                + " durable plugin, or another --data-dir")
                        .formatted(layout.dataDir(), plugin));
    }

    /** etcd creates its database before its WAL, so a failed first start leaves an empty one. */
    private void requireNeverBootstrapped() throws IOException {
        boolean hasData =
                DataDirectory.listNames(layout.snapDir()).stream()
                        .anyMatch(name -> name.contains(".snap"));
        if (!hasData && Files.exists(database) && Files.size(database) > 0) {
            try (BoltFile file = BoltFile.open(database);
                    ReadView view = new BoltStateStore(file).view()) {
                hasData = view.applied().index() > 0 || !new Membership(view).members().isEmpty();
            }
        }
        if (!hasData) return;
        throw new ConfigException(
                ("%s holds etcd's data, but %s has no WAL; use the same --wal-dir as etcd, and"
                                + " check that its volume is mounted. To start from a snapshot"
                                + " file, use \"etcdutl snapshot restore\"")
                        .formatted(layout.snapDir(), layout.walDir()));
    }

    private void convert(DataDirectory target) throws IOException {
        requireSupportedRelease();
        try (EtcdMember member = EtcdMember.open(layout.snapDir(), layout.walDir())) {
            logRecovered(member);
            MemberConverter converter = new MemberConverter(member);
            converter.requireSpace(target);
            Stores stores =
                    Stores.open(
                            config.storage(),
                            target,
                            plugins,
                            storageBytes,
                            (timing, nanos) -> {},
                            failure -> {});
            try {
                converter.writeTo(stores.log(), stores.state());
            } finally {
                stores.closeAll();
            }
        }
    }

    /** etcd 2 has no database, and 3.0 to 3.4 store no term in it. */
    private void requireSupportedRelease() throws IOException {
        if (!Files.exists(database)) {
            throw new ConfigException(
                    ("%s is missing, but %s has etcd's WAL; check --data-dir and that its volume is"
                                    + " mounted. If the file is lost, restore it, or replace this"
                                    + " member, starting with an empty data directory. For"
                                    + " the data of etcd 2, see %s")
                            .formatted(database, layout.walDir(), V2_GUIDE));
        }
        try (BoltFile file = BoltFile.open(database);
                ReadView view = new BoltStateStore(file).view()) {
            SnapshotImporter.requireSupportedVersion(file);
            LogPosition applied = view.applied();
            Membership membership = new Membership(view);
            boolean isUnused = applied.index() == 0 && membership.clusterVersion().isEmpty();
            if (applied.term() > 0 || isUnused) return;
            // Members that are converted separately would diverge.
            String alternative =
                    membership.members().size() > 1
                            ? "restore all members from the data of one, as "
                                    + V2_GUIDE
                                    + " describes"
                            : restoreAdvice();
            throw new ConfigException(
                    ("%s was written by etcd 3.4 or earlier, and cannot be taken over in place;"
                                    + " upgrade etcd to 3.5 first, or %s")
                            .formatted(layout.dataDir(), alternative));
        }
    }

    private String restoreAdvice() {
        String members = config.discovery().initialCluster();
        String peerUrls =
                String.join(",", MemberUrl.toStrings(config.get(INITIAL_ADVERTISE_PEER_URLS)));
        String flags =
                members.isEmpty()
                                || members.equals(ClusteringSettings.INITIAL_CLUSTER.defaultValue())
                        ? ""
                        : " --name %s --initial-cluster %s --initial-advertise-peer-urls %s"
                                .formatted(config.get(NAME), members, peerUrls);
        return ("convert the data with \"etcdutl snapshot restore %1$s --data-dir %1$s.new%2$s --bump-revision=0\","
                        + " and start this server with --data-dir %1$s.new")
                .formatted(layout.dataDir(), flags);
    }

    private static void logRecovered(EtcdMember member) {
        LOG.log(
                INFO,
                "read etcd WAL",
                LogFields.of(
                        "cluster-id", Long.toHexString(member.identity().clusterId()),
                        "local-member-id", Long.toHexString(member.identity().memberId()),
                        "term", member.hardState().term(),
                        "vote", Long.toHexString(member.hardState().vote()),
                        "snapshot-index", member.snapshot().index(),
                        "applied-index", member.applied().index(),
                        "commit-index", member.hardState().commit(),
                        "last-index", member.lastIndex(),
                        "database", member.database().path()));
    }
}
