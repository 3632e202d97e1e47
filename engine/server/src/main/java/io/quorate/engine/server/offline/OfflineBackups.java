package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.restore.HistoryIndex;
import io.quorate.engine.backup.restore.HistorySelector;
import io.quorate.engine.backup.restore.ProgressListener;
import io.quorate.engine.backup.restore.Replay;
import io.quorate.engine.backup.restore.RestoreTarget;
import io.quorate.engine.backup.restore.Verifier;
import io.quorate.engine.formats.bbolt.SnapshotImporter;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.BackupPlugins;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.StorageName;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lists, verifies and restores continuous backups. The backup store is only read, and a cluster may
 * be writing to it meanwhile. Not thread-safe.
 *
 * <p>The methods throw {@link ConfigException} for an invalid request, {@link IOException} if the
 * backup cannot be read or does not reach the target, and {@link
 * io.quorate.spi.storage.StorageException} if the result cannot be written.
 */
public final class OfflineBackups implements AutoCloseable {
    /** The fastest durable backend, which a replay uses if it is installed. */
    private static final String SCRATCH_BACKEND = "file";

    /**
     * Where the backups are.
     *
     * @param settings the settings of the backup store, by scheme and key
     * @param history the ID of the only history to use, if any
     * @param storage the plugin directory, and the decorator that reads encrypted histories. If it
     *     selects none, the one that has settings is used
     */
    public record Source(
            String url,
            Map<String, Map<String, String>> settings,
            Optional<String> history,
            ServerConfig.Storage storage) {}

    private interface Output {
        void write(Replay.Result state) throws IOException;
    }

    private final Source source;
    private final PluginRegistry plugins;
    private final BackupStore store;
    private final Catalog catalog;

    /** Opens the backup store, without accessing it. */
    public OfflineBackups(Source source) {
        this(source, PluginRegistry.load(source.storage().plugins()));
    }

    /** Opens the backup store with plugins that are already loaded. */
    public OfflineBackups(Source source, PluginRegistry plugins) {
        this.source = source;
        this.plugins = plugins;
        this.store = BackupPlugins.openStore(plugins, source.url(), source.settings());
        this.catalog = new Catalog(store);
    }

    /** Returns the histories, oldest first. There is at least one. No key is needed. */
    public List<HistoryIndex> list() throws IOException {
        List<HistoryIndex> histories = HistoryIndex.list(catalog, source.history());
        if (!histories.isEmpty()) return histories;
        throw new ConfigException(
                "there are no backups in %s; specify the --backup-url of the cluster"
                        .formatted(source.url()));
    }

    /** Downloads and checks each history. */
    public List<Verifier.Report> verify(ProgressListener progress) throws IOException {
        List<Verifier.Report> reports = new ArrayList<>();
        for (HistoryIndex index : list()) {
            reports.add(Verifier.verify(catalog, readerOf(index.history()), index, progress));
        }
        return reports;
    }

    /**
     * Creates the data directory of a member of a new cluster, with the guarantees of {@link
     * SnapshotRestore}. Nothing is left behind if the backup does not reach the target. The
     * directory temporarily holds a second copy of the data.
     */
    public Replay.Summary restore(
            RestoreTarget target, RestoredMember member, ProgressListener progress)
            throws IOException {
        var writer = new RestoredMemberWriter(member, (message, fields) -> {});
        writer.checkDirectories();
        writer.checkPlugins(plugins);
        HistoryIndex index = select(list(), target);
        var replay = new Replay(catalog, readerOf(index.history()), index, target, progress);
        requireDecorator(index.history(), member.storage());
        try (var staging = StagedDataDirectory.acquire(member.dataDir(), member.walDir())) {
            Output output =
                    state -> {
                        progress.onProgress("writing data directory", 0);
                        var importer =
                                new SnapshotImporter(
                                        state.view(),
                                        writer.members(),
                                        writer.revision(state.summary().revision()));
                        writer.writeStores(plugins, staging, importer, List.of());
                    };
            Replay.Summary summary =
                    run(
                            replay,
                            index.history(),
                            member.storage(),
                            staging.createWorkDirectory(),
                            output);
            staging.commit();
            progress.onProgress("writing data directory", 1);
            return summary;
        }
    }

    /**
     * Atomically creates a snapshot file in etcd's format, which is never encrypted. Its directory
     * temporarily holds a second copy of the data.
     */
    public Replay.Summary restoreToFile(RestoreTarget target, Path file, ProgressListener progress)
            throws IOException {
        HistoryIndex index = select(list(), target);
        var replay = new Replay(catalog, readerOf(index.history()), index, target, progress);
        try (var staging = new StagedSnapshotFile(file)) {
            Output output =
                    state -> {
                        progress.onProgress("writing snapshot file", 0);
                        staging.write(state.view());
                        progress.onProgress("writing snapshot file", 1);
                    };
            return run(
                    replay,
                    index.history(),
                    source.storage(),
                    staging.createWorkDirectory(),
                    output);
        }
    }

    /** Throws what {@link #restore} would, as far as the names of the objects show it. */
    public void checkTarget(HistoryIndex index, RestoreTarget target) throws IOException {
        var _ =
                new Replay(
                        catalog, readerOf(index.history()), index, target, (phase, fraction) -> {});
        requireDecorator(index.history(), source.storage());
    }

    private void requireDecorator(History history, ServerConfig.Storage storage) {
        if (history.encrypted() && storage.decorator().isEmpty()) {
            throw new ConfigException(
                    "the backup is encrypted; add --storage-decorator=%s, or --storage-decorator=none to store the data without it"
                            .formatted(decoratorOf(history)));
        }
    }

    /**
     * Returns the only one of some histories that a target can mean. If the source has a key, it
     * must name a plaintext history, because anyone who can write to the store can create one.
     */
    public HistoryIndex select(List<HistoryIndex> histories, RestoreTarget target)
            throws IOException {
        HistoryIndex index = new HistorySelector(catalog, this::readerOf).select(histories, target);
        History history = index.history();
        if (history.encrypted() || !hasKey()) return index;
        if (history.hasEncryptedId()
                || histories.stream()
                        .map(HistoryIndex::history)
                        .anyMatch(other -> other.encrypted() && other.id().equals(history.id()))) {
            throw new ConfigException(
                    "%s is not encrypted, but has the ID of an encrypted history; move it out of the backup store, and check who can write there"
                            .formatted(history.path()));
        }
        if (source.history().isEmpty()) {
            throw new ConfigException(
                    "history %s is not encrypted, so the key cannot authenticate it, and anyone with write access to the backup store could have created it; if you trust it, name it with --history=%s"
                            .formatted(history.id(), history.id()));
        }
        return index;
    }

    /** Returns whether the source selects or configures a storage decorator. */
    private boolean hasKey() {
        return StorageName.of(source.storage(), Part.STATE).isDecorated()
                || source.storage().settings().keySet().stream()
                        .anyMatch(name ->
                                name.equals("encryption") || plugins.hasStorageDecorator(name));
    }

    private Replay.Summary run(
            Replay replay,
            History history,
            ServerConfig.Storage storage,
            Path workDir,
            Output output)
            throws IOException {
        var plugin = plugins.findStoragePlugin(scratchName(history, storage), Part.STATE, storage);
        try (var stores = new OfflineStores(storage, plugins);
                StateStore scratch = stores.openState(plugin, workDir);
                Replay.Result state = replay.run(scratch)) {
            output.write(state);
            return history.encrypted() || !hasKey()
                    ? state.summary()
                    : state.summary()
                            .withWarning(
                                    "history %s is not encrypted, so the key has not authenticated it"
                                            .formatted(history.id()));
        }
    }

    /** Returns the plugins of the scratch store, which is encrypted if its input or output is. */
    private StorageName scratchName(History history, ServerConfig.Storage storage) {
        StorageName selected = StorageName.of(storage, Part.STATE);
        boolean isInstalled =
                plugins.storagePlugins().stream().anyMatch(p -> p.name().equals(SCRATCH_BACKEND));
        return new StorageName(
                history.encrypted() ? decoratorOf(history) : selected.decorator(),
                isInstalled ? SCRATCH_BACKEND : selected.backend());
    }

    private BackupReader readerOf(History history) {
        if (!history.encrypted()) return new BackupReader(store, Optional.empty());
        return new BackupReader(
                store,
                Optional.of(
                        BackupPlugins.decorator(
                                plugins, decoratorOf(history), source.storage().settings())));
    }

    private String decoratorOf(History history) {
        StorageName selected = StorageName.of(source.storage(), Part.STATE);
        if (selected.isDecorated()) return selected.decorator();
        List<String> configured =
                source.storage().settings().keySet().stream()
                        .filter(plugins::hasStorageDecorator)
                        .toList();
        if (configured.size() == 1) return configured.getFirst();
        if (configured.isEmpty() && !plugins.hasStorageDecorator("encryption")) {
            throw new ConfigException(
                    "history %s is encrypted, but the plugin \"encryption\" is not installed; install it (see docs/operations/encryption.md) or pass the members' --plugins-dir, and specify the key file with --storage-setting=encryption.key-file=FILE. If another decorator wrote it, pass --storage-decorator=NAME"
                            .formatted(history.id()));
        }
        throw new ConfigException(
                "history %s is encrypted; specify the key file with --storage-setting=encryption.key-file=FILE. If another decorator wrote it, pass --storage-decorator=NAME"
                        .formatted(history.id()));
    }

    @Override
    public void close() {
        store.close();
    }
}
