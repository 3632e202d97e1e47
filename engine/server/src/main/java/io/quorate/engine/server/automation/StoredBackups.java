package io.quorate.engine.server.automation;

import static io.quorate.engine.node.settings.BackupSettings.BACKUP_SETTING;
import static io.quorate.engine.node.settings.BackupSettings.BACKUP_URL;
import static io.quorate.engine.node.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.node.settings.MemberSettings.NAME;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.restore.HistoryIndex;
import io.quorate.engine.backup.restore.RestoreTarget;
import io.quorate.engine.node.automation.Backups;
import io.quorate.engine.node.automation.Candidate;
import io.quorate.engine.node.automation.Formation;
import io.quorate.engine.node.automation.Formation.RestorePoint;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.offline.OfflineBackups;
import io.quorate.engine.server.offline.RestoredMember;
import io.quorate.engine.server.plugin.BackupPlugins;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.discovery.DesiredMembership.Restore;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The backup at {@code --backup-url}. A restore is recorded there as the empty object {@code
 * restores/ID-CLUSTER}, with the ID of the new cluster in hexadecimal. Not thread-safe.
 */
public final class StoredBackups implements Backups {
    private static final String RECORDS = "restores";
    private static final String WRITE_PROBE = "write-probe";
    private static final Pattern RECORD_NAME = Pattern.compile("(\\d{1,19})-([0-9a-f]{1,16})");

    /**
     * Keeps revisions from going backward, as Kubernetes requires, even if the backup lacks the
     * last writes. This is what etcd's documentation suggests: 11 days at 1,000 writes per second.
     */
    private static final long REVISION_MARGIN = 1_000_000_000;

    private final ServerConfig config;
    private final PluginRegistry plugins;
    private final FileVolume volume;

    private record RestoreRecord(long restoreId, long clusterId) {}

    private interface Access<S, T> {
        T apply(S backup) throws IOException;
    }

    /** Opens nothing. The configuration must have the member's name and peer URL. */
    public StoredBackups(ServerConfig config, PluginRegistry plugins, FileVolume volume) {
        this.config = config;
        this.plugins = plugins;
        this.volume = volume;
    }

    @Override
    public boolean holdsHistory() throws IOException {
        return withStore(store -> !new Catalog(store).histories().isEmpty(), false);
    }

    @Override
    public void checkWritable() throws IOException {
        withStore(
                store -> {
                    store.put(WRITE_PROBE, new byte[0]);
                    store.delete(WRITE_PROBE);
                    return true;
                },
                false);
    }

    @Override
    public long lastRestoreId() throws IOException {
        return lastRecord().map(RestoreRecord::restoreId).orElse(0L);
    }

    private Optional<RestoreRecord> lastRecord() throws IOException {
        return withStore(
                store ->
                        store.list(RECORDS).objects().stream()
                                .map(object -> RECORD_NAME.matcher(object.name()))
                                .filter(name -> name.matches())
                                .map(name ->
                                        new RestoreRecord(
                                                Long.parseUnsignedLong(name.group(1)),
                                                Long.parseUnsignedLong(name.group(2), 16)))
                                .max(Comparator.comparingLong(RestoreRecord::restoreId)),
                Optional.empty());
    }

    @Override
    public void recordRestore(long restoreId, long clusterId) throws IOException {
        String name = "%s/%d-%x".formatted(RECORDS, restoreId, clusterId);
        withStore(
                store -> {
                    store.put(name, new byte[0]);
                    return true;
                },
                false);
    }

    @Override
    public RestorePoint stage(List<Candidate> founders, Restore request) throws IOException {
        RestoreTarget target =
                request.revision().isPresent()
                        ? new RestoreTarget.Revision(request.revision().getAsLong())
                        : request.time()
                                .<RestoreTarget>map(RestoreTarget.Time::new)
                                .orElseGet(RestoreTarget.Latest::new);
        List<HistoryIndex> all = withBackups(Optional.empty(), OfflineBackups::list);
        HistoryIndex chosen =
                withBackups(
                        request.history(),
                        backups ->
                                backups.select(
                                        request.history().isPresent()
                                                ? backups.list()
                                                : current(all),
                                        target));
        // The restored revision is not known yet, but is at least the first of its history.
        long highest = all.stream().mapToLong(index -> index.last().revision()).max().orElseThrow();
        long bump = highest - chosen.first().revision() + REVISION_MARGIN;
        String history = chosen.history().id();
        return new RestorePoint(
                request.id(), history, restore(founders, history, target, bump), bump);
    }

    /** Returns the histories of the cluster that the last restore has created, or else all. */
    private List<HistoryIndex> current(List<HistoryIndex> all) throws IOException {
        long clusterId = lastRecord().map(RestoreRecord::clusterId).orElse(0L);
        List<HistoryIndex> own =
                all.stream().filter(index -> index.history().clusterId() == clusterId).toList();
        return own.isEmpty() ? all : own;
    }

    @Override
    public void stage(List<Candidate> founders, RestorePoint point) throws IOException {
        restore(
                founders,
                point.history(),
                new RestoreTarget.Index(point.index()),
                point.revisionBump());
    }

    /** Restores into the staging directory, and returns the last restored log index. */
    private long restore(List<Candidate> founders, String history, RestoreTarget target, long bump)
            throws IOException {
        InitialCluster cluster = Formation.initialCluster(founders);
        var member =
                new RestoredMember(
                        bump,
                        config.get(NAME),
                        config.settings().text(INITIAL_ADVERTISE_PEER_URLS),
                        cluster.toString(),
                        cluster.token(),
                        volume.stagingDir(),
                        Optional.empty(),
                        config.storage());
        DurableFiles.deleteTree(volume.stagingDir());
        return withBackups(
                Optional.of(history),
                backups -> backups.restore(target, member, (phase, fraction) -> {}).index());
    }

    private <T> T withStore(Access<BackupStore, T> access, T withoutBackup) throws IOException {
        String url = config.get(BACKUP_URL);
        if (url.isEmpty()) return withoutBackup;
        try (var store =
                BackupPlugins.openStore(plugins, url, config.get(BACKUP_SETTING).byPlugin())) {
            return access.apply(store);
        } catch (IOException e) {
            throw new IOException(
                    "cannot access the backup; check --backup-url: " + e.getMessage(), e);
        }
    }

    private <T> T withBackups(Optional<String> history, Access<OfflineBackups, T> access)
            throws IOException {
        String url = config.get(BACKUP_URL);
        if (url.isEmpty()) throw new IOException("restore-id is set, but --backup-url is not");
        var source =
                new OfflineBackups.Source(
                        url, config.get(BACKUP_SETTING).byPlugin(), history, config.storage());
        try (var backups = new OfflineBackups(source, plugins)) {
            return access.apply(backups);
        } catch (IOException | ConfigException | StorageException e) {
            // The messages name the options of etcdutl.
            String cause =
                    String.valueOf(e.getMessage())
                            .replaceAll("--(?:to-)?(history|revision|time)\\b", "restore-$1");
            throw new IOException(
                    "cannot restore; correct the request, choose a restore-history, or withdraw restore-id: "
                            + cause,
                    e);
        }
    }
}
