package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Detects that a state store is behind its Raft log. The store of a member that was killed holds
 * only its last checkpoint.
 */
public final class UnappliedEntries {
    private static final String NEXT_STEP = "start the member, stop it gracefully, and try again";

    private UnappliedEntries() {}

    /**
     * Returns a warning if the log has entries that the state lacks, or if it cannot be read. The
     * entries are not applied, because only the cluster knows which of them are committed.
     *
     * @param state the open state store of the data directory, which keeps the member from starting
     */
    public static Optional<String> findWarning(
            Path dataDir, StateStore state, ServerConfig.Storage storage) throws IOException {
        var layout = MemberLayout.of(dataDir);
        long count;
        try (ReadView view = state.view()) {
            if (MemberLayout.pluginOf(layout.logDir()).isEmpty()) {
                return Optional.of(unknown("it is not in the data directory"));
            }
            count = lastIndex(layout, storage) - view.applied().index();
        } catch (ConfigException | StorageException e) {
            return Optional.of(unknown(String.valueOf(e.getMessage())));
        }
        if (count <= 0) return Optional.empty();
        return Optional.of(
                "the result omits the last %d entries of the Raft log, which the member had not applied to its stored state; %s"
                        .formatted(count, NEXT_STEP));
    }

    private static long lastIndex(MemberLayout layout, ServerConfig.Storage storage)
            throws IOException {
        Path directory = layout.logDir();
        try (var stores = new OfflineStores(storage);
                RaftLog log = stores.openLog(stores.detectPlugin(directory, Part.LOG), directory)) {
            return log.lastIndex();
        }
    }

    private static String unknown(String reason) {
        return "cannot read the Raft log (%s), so the result may omit recent writes; if the member was killed, %s"
                .formatted(reason, NEXT_STEP);
    }
}
