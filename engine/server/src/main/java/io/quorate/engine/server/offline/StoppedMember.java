package io.quorate.engine.server.offline;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Log and state of a member that is not running, opened by the plugins that wrote them. While they
 * are open the member cannot start.
 */
record StoppedMember(
        StoragePlugin logPlugin, RaftLog log, StoragePlugin statePlugin, StateStore state)
        implements AutoCloseable {

    /**
     * Opens both.
     *
     * @param walDir directory of the log when that has a disk of its own
     * @throws ConfigException for a directory that is no member's
     * @throws StorageException.LockedException while the member runs
     */
    static StoppedMember open(OfflineStores stores, Path dataDir, Optional<Path> walDir)
            throws IOException {
        DataDirectory.requireQuorateFormat(dataDir);
        Path logDir = walDir.orElseGet(() -> ServerConfig.logDir(dataDir));
        Path stateDir = ServerConfig.stateDir(dataDir);
        StoragePlugin logPlugin = stores.pluginOf(logDir, Part.LOG);
        StoragePlugin statePlugin = stores.pluginOf(stateDir, Part.STATE);
        try {
            RaftLog log = stores.openLog(logPlugin, logDir);
            try {
                StateStore state = stores.openState(statePlugin, stateDir);
                return new StoppedMember(logPlugin, log, statePlugin, state);
            } catch (RuntimeException | Error e) {
                log.close();
                throw e;
            }
        } catch (StorageException.LockedException e) {
            throw new StorageException.LockedException(
                    dataDir
                            + " is in use by a member that runs; stop it first, or save a snapshot"
                            + " of it with \"etcdctl snapshot save\"");
        }
    }

    @Override
    public void close() {
        try (log) {
            state.close();
        }
    }
}
