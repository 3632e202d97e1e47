package io.quorate.engine.server.storage;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Platform;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/**
 * Directories that keep etcd from starting, whatever else the member's directories hold.
 *
 * <p>etcd bootstraps a new, empty member unless its WAL directory has a {@code *.wal} entry. It
 * ignores any text after a valid segment name, so it takes the WAL guard for its newest segment.
 * Reading it fails, and etcd exits with an error that shows the name. This guard also tells scripts
 * that test for {@code member/wal} that the member is initialized.
 *
 * <p>etcd does not see that guard if its {@code --wal-dir} is another directory, or a volume that
 * is not mounted. But before it opens its database or its WAL, etcd checks that {@code member/snap}
 * is writable by creating the file {@code .touch} there, and exits if a directory has that name.
 */
final class EtcdGuard {
    /** The name of the guard in a WAL directory. */
    static final String NAME =
            "ffffffffffffffff-0000000000000000.wal.quorate-data.run-etcdutl-rollback.wal";

    /** The name of the guard in {@code member/snap}. */
    static final String SNAP_NAME = ".touch";

    private static final String README =
            """
            This member's data is in Quorate's format. This directory keeps etcd from starting
            without that data. Do not delete it. To run etcd, stop the member and convert the data
            with Quorate's "etcdutl rollback --data-dir DATA_DIR".
            """;

    private EtcdGuard() {}

    /** Guards {@code member/snap} and both WAL directories. Durable on return. */
    static void install(MemberLayout layout) throws IOException {
        for (Path guard : guards(layout)) {
            if (Files.isDirectory(guard)) continue;
            Files.deleteIfExists(guard); // a killed etcd may have left its .touch file
            create(guard);
        }
    }

    /** Creates one guard, and its parent directory if necessary. Durable on return. */
    static void create(Path guard) throws IOException {
        DurableFiles.createDirectories(guard, Platform.ownerOnlyDirectory());
        // Some copying tools skip empty directories.
        Path readme = guard.resolve("README");
        if (!Files.exists(readme)) Files.createFile(readme, Platform.ownerOnlyFile());
        Files.writeString(readme, README);
    }

    static void remove(MemberLayout layout) throws IOException {
        for (Path guard : guards(layout).reversed()) {
            if (!Files.isDirectory(guard)) continue;
            DurableFiles.deleteTree(guard);
            DurableFiles.syncDirectory(Objects.requireNonNull(guard.getParent()));
        }
    }

    static boolean isGuard(String name) {
        return name.equals(NAME) || name.equals(SNAP_NAME);
    }

    private static List<Path> guards(MemberLayout layout) {
        return List.of(
                layout.snapDir().resolve(SNAP_NAME),
                layout.defaultWalDir().resolve(NAME),
                layout.walDir().resolve(NAME));
    }
}
