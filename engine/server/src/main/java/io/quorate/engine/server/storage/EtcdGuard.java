package io.quorate.engine.server.storage;

import io.quorate.api.common.DurableFiles;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * An entry in the WAL directory that keeps etcd from starting, whatever else the directory holds.
 *
 * <p>etcd bootstraps a new, empty member unless its WAL directory has a {@code *.wal} entry. It
 * ignores any text after a valid segment name, so it takes the guard for its newest segment. The
 * guard is a directory, so reading it fails, and etcd exits with an error that shows the name. The
 * guard also tells scripts that test for {@code member/wal} that the member is initialized.
 */
final class EtcdGuard {
    static final String NAME =
            "ffffffffffffffff-0000000000000000.wal.quorate-data.run-etcdutl-rollback.wal";

    private static final String README =
            """
            This member's data is in Quorate's format. This directory keeps etcd from starting
            without that data. Do not delete it. To run etcd, stop the member and convert the data
            with Quorate's "etcdutl rollback --data-dir DATA_DIR".
            """;

    private EtcdGuard() {}

    /** Guards the default WAL directory and the configured one. Durable on return. */
    static void install(MemberLayout layout) throws IOException {
        for (Path walDir : List.of(layout.defaultWalDir(), layout.walDir())) {
            if (Files.exists(walDir.resolve(NAME))) continue;
            boolean existed = Files.exists(walDir);
            install(walDir);
            if (!existed) layout.inheritOwner(walDir);
            layout.inheritOwner(walDir.resolve(NAME));
        }
    }

    /** Guards one directory, and creates it if necessary. Durable on return. */
    static void install(Path walDir) throws IOException {
        DurableFiles.createDirectories(walDir.resolve(NAME), DataDirectory.OWNER_ONLY);
        // Some copying tools skip empty directories.
        Files.writeString(walDir.resolve(NAME).resolve("README"), README);
    }

    static void remove(MemberLayout layout) throws IOException {
        for (Path walDir : List.of(layout.defaultWalDir(), layout.walDir())) {
            if (!Files.exists(walDir.resolve(NAME))) continue;
            DurableFiles.deleteTree(walDir.resolve(NAME));
            DurableFiles.syncDirectory(walDir);
        }
    }
}
