package io.quorate.etcdutl;

import io.quorate.api.common.LogFields;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.engine.server.offline.OfflineState;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.spi.storage.StateStore;

import java.time.Clock;

/** The {@code defrag} command. */
final class DefragCommand {
    private static final String DATA_DIR = "data-dir";

    private DefragCommand() {}

    static Command command(Installation installation) {
        return Command.leaf(
                "defrag",
                "Defragments the storage of the etcd",
                RequiredArguments.flags(invocation -> defrag(invocation, installation), DATA_DIR),
                Flag.string(DATA_DIR, "Required. Defragments a data directory not in use by etcd."),
                StorageFlags.SETTING,
                StorageFlags.PLUGINS_DIR);
    }

    private static void defrag(Invocation invocation, Installation installation) {
        String dataDir = invocation.flags().getString(DATA_DIR);
        StorageFlags.checkOwner(
                MemberLayout.of(SnapshotCommands.toPath(dataDir)), invocation, installation);
        OfflineErrors.runAndTranslate(
                "Failed to defragment etcd data[" + dataDir + "] (",
                ")",
                () -> {
                    try (OfflineState state =
                            StorageFlags.openState(
                                    SnapshotCommands.toPath(dataDir),
                                    invocation.flags(),
                                    installation)) {
                        state.store().defragment();
                        logResult(invocation, dataDir, state.store());
                    }
                });
    }

    private static void logResult(Invocation invocation, String dataDir, StateStore store) {
        new ConsoleLog(invocation.terminal(), Clock.systemUTC(), "etcdutl/defrag")
                .accept(
                        "finished defragmenting directory",
                        LogFields.of(
                                "path",
                                dataDir,
                                "current-db-size-bytes",
                                store.sizeOnDisk(),
                                "current-db-size-in-use-bytes",
                                store.sizeInUse()));
    }
}
