package io.quorate.engine.server.offline;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.plugin.StorageName;
import io.quorate.engine.server.storage.DiskSpace;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.MemberLock;
import io.quorate.engine.server.storage.MemberReplacement;
import io.quorate.engine.server.storage.ProgressLog;
import io.quorate.engine.server.storage.Stores;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Converts the stores of a starting member in place, if its configuration selects other storage
 * plugins than those that wrote them, or if their decorator finds them outdated. A store is
 * replaced only after its copy has been verified.
 */
public final class BackendChange {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private final ServerConfig config;
    private final MemberLayout layout;
    private final OfflineStores stores;
    private final boolean changesLog;
    private final boolean changesState;

    private BackendChange(
            ServerConfig config, OfflineStores stores, boolean changesLog, boolean changesState) {
        this.config = config;
        this.layout = MemberLayout.of(config);
        this.stores = stores;
        this.changesLog = changesLog;
        this.changesState = changesState;
    }

    /**
     * Converts the stores whose plugin differs. The caller must hold the {@link MemberLock}. Waits
     * if the member's previous process is still running.
     *
     * @throws ConfigException if a plugin is not installed or rejects a setting; nothing is changed
     * @throws StorageException if the data is corrupt or the disk is full; nothing is changed
     */
    public static void runIfNeeded(ServerConfig config, PluginRegistry plugins) {
        ServerConfig.Storage target = config.storage();
        MemberLayout layout = MemberLayout.of(config);
        Optional<String> log = MemberLayout.pluginOf(layout.logDir());
        Optional<String> state = MemberLayout.pluginOf(layout.stateDir());
        // Stores.open rejects a missing store, and a plugin that would not persist the data.
        if (log.isEmpty() || state.isEmpty() || !Stores.isDurable(target, plugins)) return;
        boolean changesLog = differs(log.get(), layout.logDir(), Part.LOG, target, plugins);
        boolean changesState = differs(state.get(), layout.stateDir(), Part.STATE, target, plugins);
        if (!changesLog && !changesState) return;
        Stores.rejectUnusedSettings(target, plugins);
        Map<String, Object> fields =
                LogFields.of(
                        "from-storage-log", log.get(),
                        "from-storage-state", state.get(),
                        "storage-log", StorageName.of(target, Part.LOG).toString(),
                        "storage-state", StorageName.of(target, Part.STATE).toString());
        LOG.log(INFO, "changing storage backend", fields);
        try (var stores = new OfflineStores(target, plugins)) {
            List<Path> kept = new BackendChange(config, stores, changesLog, changesState).run();
            if (!kept.isEmpty()) fields.put("old-files", kept.toString());
        } catch (IOException e) {
            throw StorageException.of(
                    "cannot change the storage backend of " + config.dataDir(), e);
        }
        LOG.log(INFO, "changed storage backend", fields);
    }

    private static boolean differs(
            String recorded,
            Path directory,
            Part part,
            ServerConfig.Storage target,
            PluginRegistry plugins) {
        StoragePlugin selected = Stores.selectedPlugin(target, plugins, part);
        return !recorded.equals(selected.name()) || selected.needsRewrite(directory, part);
    }

    private List<Path> run() throws IOException {
        Path logDir = layout.logDir();
        Path stateDir = layout.stateDir();
        StoragePlugin logPlugin = stores.detectPlugin(logDir, Part.LOG);
        StoragePlugin statePlugin = stores.detectPlugin(stateDir, Part.STATE);
        try (var replacement =
                MemberReplacement.begin(layout, MemberReplacement.Kind.BACKEND_CHANGE, () -> {})) {
            try (RaftLog log =
                            Stores.openWhenUnlocked(
                                    logDir, () -> stores.openLog(logPlugin, logDir));
                    StateStore state =
                            Stores.openWhenUnlocked(
                                    stateDir, () -> stores.openState(statePlugin, stateDir))) {
                Map<Path, Long> space = new HashMap<>();
                if (changesLog) space.put(logDir, log.sizeOnDisk());
                if (changesState) space.put(stateDir, state.sizeInUse());
                DiskSpace.require("changing the storage backend", space);
                if (changesLog) copy(log, replacement.stage(logDir));
                if (changesState) copy(state, replacement.stage(stateDir));
            }
            return replacement.commit(MemberDescriptor.of(config));
        }
    }

    private void copy(RaftLog log, Path directory) {
        StoragePlugin plugin = stores.requireDurablePlugin(Part.LOG);
        var progress =
                new ProgressLog("converting Raft log", 2 * (log.lastIndex() - log.baseIndex()));
        StorageMigration.copyAndVerify(
                log, () -> stores.openLog(plugin, directory), progress::advance);
    }

    private void copy(StateStore state, Path directory) {
        StoragePlugin plugin = stores.requireDurablePlugin(Part.STATE);
        var progress = new ProgressLog("converting state store", 2 * state.sizeInUse());
        StorageMigration.copyAndVerify(
                state, () -> stores.openState(plugin, directory), progress::advance);
    }
}
