package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.StoreCopy;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The Raft log and state store of a stopped member, opened with the plugins that wrote them. The
 * member cannot start while they are open.
 */
record StoppedMember(
        MemberLayout layout,
        StoragePlugin logPlugin,
        RaftLog log,
        StoragePlugin statePlugin,
        StateStore state)
        implements AutoCloseable {

    /**
     * Opens both stores.
     *
     * @param walDir a separate WAL directory, if any
     * @throws ConfigException if the directory is not a member's data directory
     * @throws StorageException.LockedException if the member is running
     */
    static StoppedMember open(OfflineStores stores, Path dataDir, Optional<Path> walDir)
            throws IOException {
        return open(stores, new MemberLayout(dataDir, walDir), Optional.empty());
    }

    /**
     * Opens both stores, or a copy of them.
     *
     * @param copyDir an empty directory for a copy, if the member's files must not be modified
     */
    static StoppedMember open(OfflineStores stores, MemberLayout source, Optional<Path> copyDir)
            throws IOException {
        return open(stores, source, copyDir, false);
    }

    private static StoppedMember open(
            OfflineStores stores, MemberLayout source, Optional<Path> copyDir, boolean logPrefix)
            throws IOException {
        Path dataDir = source.dataDir();
        DataDirectory.requireQuorateFormat(dataDir);
        StoragePlugin logPlugin = stores.detectPlugin(source.logDir(), Part.LOG);
        StoragePlugin statePlugin = stores.detectPlugin(source.stateDir(), Part.STATE);
        MemberLayout layout = copyDir.isPresent() ? MemberLayout.of(copyDir.get()) : source;
        try {
            if (copyDir.isPresent()) StoreCopy.copy(source, layout);
            RaftLog log =
                    logPrefix
                            ? stores.openLogPrefix(logPlugin, layout.logDir())
                            : stores.openLog(logPlugin, layout.logDir());
            try {
                StateStore state = stores.openState(statePlugin, layout.stateDir());
                return new StoppedMember(layout, logPlugin, log, statePlugin, state);
            } catch (RuntimeException | Error e) {
                log.close();
                throw e;
            }
        } catch (StorageException.LockedException e) {
            throw new StorageException.LockedException(
                    dataDir
                            + " is in use by a running member; stop it first, or take a snapshot"
                            + " with \"etcdctl snapshot save\"");
        }
    }

    /** Opens a copy of both stores in an empty directory, with the valid prefix of the log. */
    static StoppedMember openLogPrefix(OfflineStores stores, MemberLayout source, Path copyDir)
            throws IOException {
        return open(stores, source, Optional.of(copyDir), true);
    }

    @Override
    public void close() {
        try (log) {
            state.close();
        }
    }
}
