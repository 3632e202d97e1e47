package io.quorate.etcdutl;

import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltStateStore;
import io.quorate.engine.server.offline.OfflineState;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.StateStore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The {@code hashkv} command, which hashes a snapshot file or a member's data directory. */
final class HashKvCommand {
    private static final String REVISION = "rev";

    private HashKvCommand() {}

    static Command command(Installation installation) {
        return Command.leaf(
                "hashkv <filename>",
                "Prints the KV history hash of a given file",
                RequiredArguments.arguments(1, invocation -> hash(invocation, installation)),
                Flag.integer(REVISION, "maximum revision to hash (default: latest revision)"));
    }

    private static void hash(Invocation invocation, Installation installation) {
        OutputFormat printer = OutputFormat.of(invocation);
        Path path = SnapshotCommands.path(invocation.arguments().getFirst());
        OfflineErrors.translate(() -> {
            if (Files.isDirectory(path)) hashDirectory(path, installation, invocation, printer);
            else hashFile(path, invocation, printer);
        });
    }

    private static void hashFile(Path path, Invocation invocation, OutputFormat printer)
            throws IOException {
        try (BoltFile file = BoltFile.open(path)) {
            hash(new BoltStateStore(file), invocation, printer);
        }
    }

    private static void hashDirectory(
            Path dataDir, Installation installation, Invocation invocation, OutputFormat printer)
            throws IOException {
        try (OfflineState state =
                OfflineState.open(
                        dataDir,
                        installation.pluginsDirectory(),
                        StorageFlags.settings(installation),
                        invocation.flags().getDuration(Etcdutl.TIMEOUT))) {
            hash(state.store(), invocation, printer);
        }
    }

    private static void hash(StateStore store, Invocation invocation, OutputFormat printer) {
        try (StateMachine state = StateMachine.open(store)) {
            printer.print(
                    state.hashKv(invocation.flags().getLong(REVISION)), invocation.terminal());
        }
    }
}
