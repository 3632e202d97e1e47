package io.quorate.etcdutl;

import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltStateStore;
import io.quorate.engine.server.offline.OfflineState;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.state.StateWriter;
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
                RequiredArguments.exactCount(1, invocation -> printHash(invocation, installation)),
                Flag.integer(REVISION, "maximum revision to hash (default: latest revision)"),
                StorageFlags.SETTING,
                StorageFlags.PLUGINS_DIR);
    }

    private static void printHash(Invocation invocation, Installation installation) {
        OutputFormat format = OutputFormat.of(invocation);
        Path path = SnapshotCommands.toPath(invocation.arguments().getFirst());
        OfflineErrors.runAndTranslate(() -> {
            if (Files.isDirectory(path)) printDirectoryHash(path, installation, invocation, format);
            else printFileHash(path, invocation, format);
        });
    }

    private static void printFileHash(Path path, Invocation invocation, OutputFormat format)
            throws IOException {
        try (BoltFile file = BoltFile.open(path)) {
            printHash(new BoltStateStore(file), invocation, format);
        }
    }

    private static void printDirectoryHash(
            Path dataDir, Installation installation, Invocation invocation, OutputFormat format)
            throws IOException {
        StorageFlags.checkOwner(MemberLayout.of(dataDir), invocation, installation);
        try (OfflineState state =
                StorageFlags.openState(dataDir, invocation.flags(), installation)) {
            StorageFlags.warnIfStale(dataDir, state, invocation, installation);
            printHash(state.store(), invocation, format);
        }
    }

    private static void printHash(StateStore store, Invocation invocation, OutputFormat format) {
        try (StateWriter state = StateWriter.open(store)) {
            format.print(
                    state.kv().hashKv(invocation.flags().getLong(REVISION)), invocation.terminal());
        }
    }
}
