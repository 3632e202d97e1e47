package io.quorate.engine.server.automation;

import static io.quorate.engine.settings.BackupSettings.BACKUP_SETTING;
import static io.quorate.engine.settings.BackupSettings.BACKUP_URL;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.LogFields;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.restore.HistoryIndex;
import io.quorate.engine.backup.restore.HistorySelector;
import io.quorate.engine.backup.restore.RestoreTarget;
import io.quorate.engine.backup.restore.Verifier;
import io.quorate.engine.node.automation.Backups;
import io.quorate.engine.node.automation.Formation;
import io.quorate.engine.node.automation.Formation.RestorePoint;
import io.quorate.engine.node.automation.PendingMember;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.offline.OfflineBackups;
import io.quorate.engine.server.offline.RestoredMember;
import io.quorate.engine.server.plugin.BackupPlugins;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.discovery.DesiredMembership.Restore;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The backup at {@code --backup-url}. A restore is recorded there as the empty object {@code
 * restores/ID-CLUSTER}, with the ID of the new cluster in hexadecimal. A request for a point in the
 * future is recorded as {@code restores/refused-ID-TARGET}. Not thread-safe.
 */
public final class StoredBackups implements Backups {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private static final String RECORDS = "restores";
    private static final String WRITE_PROBE = "write-probe";
    private static final String REFUSAL =
            "cannot restore; correct the request, or remove restore-id: ";
    private static final Pattern RECORD_NAME = Pattern.compile("(\\d{1,19})-([0-9a-f]{1,16})");

    /** How long a failed verification is not repeated, because it downloads a whole history. */
    private static final Duration VERIFICATION_INTERVAL = Duration.ofMinutes(5);

    private final ServerConfig config;
    private final PluginRegistry plugins;
    private final FileVolume volume;
    private final Supplier<Optional<Serving>> serving;

    private @Nullable Verification lastVerification;

    /** The cluster that this process serves, and its current revision. */
    public record Serving(long clusterId, long revision) {}

    /** The outcome of downloading a history for a request: a problem, or none. */
    private record Verification(
            Restore request, String history, long nanoTime, Optional<String> problem) {}

    private record RestoreRecord(long restoreId, long clusterId) {}

    private interface Access<S, T> {
        T apply(S backup) throws IOException;
    }

    /** Opens nothing. The configuration must have the member's name and peer URL. */
    public StoredBackups(
            ServerConfig config,
            PluginRegistry plugins,
            FileVolume volume,
            Supplier<Optional<Serving>> serving) {
        this.serving = serving;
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
        return records().stream().mapToLong(RestoreRecord::restoreId).max().orElse(0);
    }

    private List<RestoreRecord> records() throws IOException {
        return withStore(
                store ->
                        store.list(RECORDS).objects().stream()
                                .map(object -> RECORD_NAME.matcher(object.name()))
                                .filter(name -> name.matches())
                                .map(name ->
                                        new RestoreRecord(
                                                Long.parseUnsignedLong(name.group(1)),
                                                Long.parseUnsignedLong(name.group(2), 16)))
                                .toList(),
                List.of());
    }

    @Override
    public void recordRestore(long restoreId, long clusterId) throws IOException {
        record("%d-%x".formatted(restoreId, clusterId));
    }

    private void record(String name) throws IOException {
        withStore(
                store -> {
                    store.put(RECORDS + "/" + name, new byte[0]);
                    return true;
                },
                false);
    }

    private static RestoreTarget targetOf(Restore request) {
        return request.revision().isPresent()
                ? new RestoreTarget.Revision(request.revision().getAsLong())
                : request.time()
                        .<RestoreTarget>map(RestoreTarget.Time::new)
                        .orElseGet(RestoreTarget.Latest::new);
    }

    @Override
    public String check(Restore request) throws IOException {
        RestoreTarget target = targetOf(request);
        Optional<Serving> cluster = serving.get();
        List<RestoreRecord> records = records();
        refuseFutureTarget(request, cluster);
        HistoryIndex chosen =
                withBackups(
                        request.history(),
                        backups -> {
                            List<HistoryIndex> all = backups.list();
                            HistoryIndex index =
                                    backups.select(candidates(all, records, target), target);
                            if (request.history().isEmpty()
                                    && target instanceof RestoreTarget.Latest
                                    && cluster.isPresent()
                                    && cluster.get().clusterId() != index.history().clusterId()) {
                                throw new IOException(
                                        "the latest history is not that of the running cluster %x; choose one with --history:%s"
                                                .formatted(
                                                        cluster.get().clusterId(),
                                                        HistorySelector.describe(all)));
                            }
                            backups.checkTarget(index, target);
                            return index;
                        });
        // Without a member to stop, the restore itself is the cheapest check.
        if (cluster.isPresent()) verify(request, chosen);
        return chosen.history().id();
    }

    /**
     * Refuses a target that neither the running cluster nor the backup has reached, and does so for
     * good. Otherwise a mistyped one would replace the cluster at the moment that it is reached.
     */
    private void refuseFutureTarget(Restore request, Optional<Serving> cluster) throws IOException {
        RestoreTarget target = targetOf(request);
        if (target instanceof RestoreTarget.Latest) return;
        String name = "refused-%d-%d".formatted(request.id(), target.value());
        if (!withStore(
                store ->
                        store.list(RECORDS).objects().stream()
                                .anyMatch(object -> object.name().equals(name)),
                false)) {
            if (cluster.isEmpty()) return;
            long now =
                    target instanceof RestoreTarget.Time
                            ? System.currentTimeMillis()
                            : cluster.get().revision();
            if (target.value() <= now
                    || withBackups(Optional.empty(), OfflineBackups::list).stream()
                            .anyMatch(index -> target.value() <= target.valueOf(index.last()))) {
                return;
            }
            record(name);
        }
        throw new IOException(
                REFUSAL
                        + "%s had not been reached when restore-id %d was set"
                                .formatted(target, request.id()));
    }

    /**
     * Returns the histories of the cluster that a restore has created, if they began after all
     * others had ended and before the target, and otherwise all.
     */
    private static List<HistoryIndex> candidates(
            List<HistoryIndex> all, List<RestoreRecord> records, RestoreTarget target) {
        long clusterId = all.getLast().history().clusterId();
        List<HistoryIndex> own =
                all.stream().filter(index -> index.history().clusterId() == clusterId).toList();
        History first = own.getFirst().history();
        boolean succeedsAll =
                all.stream()
                        .filter(index -> !own.contains(index))
                        .allMatch(other ->
                                first.created().isAfter(other.last().time())
                                        && (first.encrypted() || !other.history().encrypted()));
        return succeedsAll
                        && records.stream().anyMatch(restore -> restore.clusterId() == clusterId)
                        && target.valueOf(own.getFirst().first()) <= target.value()
                ? own
                : all;
    }

    /** Downloads a history, and throws unless an intact part of it has the target. */
    private void verify(Restore request, HistoryIndex index) throws IOException {
        RestoreTarget target = targetOf(request);
        String history = index.history().id();
        if (target instanceof RestoreTarget.Revision && target.value() > index.last().revision()) {
            throw new IOException(
                    REFUSAL
                            + "history %s is known to reach only revision %d"
                                    .formatted(history, index.last().revision()));
        }
        Verification last = lastVerification;
        if (last == null
                || !last.request.equals(request)
                || !last.history.equals(history)
                || (last.problem.isPresent()
                        && System.nanoTime() - last.nanoTime > VERIFICATION_INTERVAL.toNanos())) {
            Verifier.Report report =
                    withBackups(
                            Optional.of(history),
                            backups -> backups.verify((phase, fraction) -> {}).getFirst());
            last =
                    new Verification(
                            request, history, System.nanoTime(), findProblem(report, target));
            lastVerification = last;
        }
        if (last.problem.isPresent()) throw new IOException(REFUSAL + last.problem.get());
    }

    private static Optional<String> findProblem(Verifier.Report report, RestoreTarget target) {
        long end = report.index().last().index();
        boolean restorable =
                report.ranges().stream()
                        .anyMatch(range ->
                                target.valueOf(range.first()) <= target.value()
                                        && (range.last().index() >= end
                                                || target.value() <= target.valueOf(range.last())));
        if (restorable) return Optional.empty();
        String cause =
                Stream.of(
                                report.unreadable().stream(),
                                report.problems().stream(),
                                report.warnings().stream())
                        .flatMap(causes -> causes)
                        .findFirst()
                        .orElse("the backup has a gap");
        return Optional.of(
                "history %s cannot be restored to %s: %s; \"etcdutl backups verify\" shows what can"
                        .formatted(report.index().history().id(), target, cause));
    }

    @Override
    public RestorePoint stage(List<PendingMember> founders, Restore request, String history)
            throws IOException {
        LOG.log(
                System.Logger.Level.INFO,
                "automatic membership: chose the state to restore",
                LogFields.of(
                        "restore-id",
                        request.id(),
                        "restore-history",
                        history,
                        "restore-time",
                        request.time().map(String::valueOf).orElse(""),
                        "restore-revision",
                        request.revision().orElse(0)));
        return new RestorePoint(
                request.id(), history, restore(founders, history, targetOf(request)));
    }

    @Override
    public void stage(List<PendingMember> founders, RestorePoint point) throws IOException {
        restore(founders, point.history(), new RestoreTarget.Index(point.index()));
    }

    /** Restores into the staging directory, and returns the last restored log index. */
    private long restore(List<PendingMember> founders, String history, RestoreTarget target)
            throws IOException {
        InitialCluster cluster = Formation.initialCluster(founders);
        var member =
                new RestoredMember(
                        OptionalLong.empty(),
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
            throw new IOException(REFUSAL + cause, e);
        }
    }
}
