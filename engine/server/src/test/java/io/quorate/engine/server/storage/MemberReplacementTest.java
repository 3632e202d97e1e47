package io.quorate.engine.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.storage.MemberReplacement.Kind;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Recovers from a crash at each step of a replacement. The stores are stand-ins. */
class MemberReplacementTest {
    private static final String SEGMENT = "0000000000000000-0000000000000000.wal";
    private static final MemberDescriptor OLD = new MemberDescriptor("file", "file", "rafthttp");
    private static final MemberDescriptor NEW = new MemberDescriptor("xodus", "xodus", "tcp");

    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({
        "TAKEOVER,",
        "TAKEOVER,wal",
        "TAKEOVER,data/member/wal",
        "ROLLBACK,",
        "ROLLBACK,wal",
        "BACKEND_CHANGE,",
        "BACKEND_CHANGE,wal",
        "BACKEND_CHANGE,data/member/log"
    })
    void crashLeavesOldOrNewDataAndNeverAMixtureForEtcd(Kind kind, String walDir)
            throws IOException {
        Path root = directory.resolve("root");
        MemberLayout layout = layout(root, walDir);
        createMember(layout, kind);
        Map<String, String> before = files(root);
        List<Path> crashes = new ArrayList<>();
        replace(layout, kind, () -> crashes.add(copy(root, "crash" + crashes.size())));
        Map<String, String> after = files(root);
        assertEquals(2, after.values().stream().filter("new"::equals).count(), after::toString);
        if (kind != Kind.BACKEND_CHANGE) {
            assertEquals(2, after.values().stream().filter("old"::equals).count(), after::toString);
        }
        assertEquals(kind == Kind.ROLLBACK, layout.isEtcdFormat());
        assertEquals(kind == Kind.ROLLBACK ? 0 : 2, countGuards(layout));

        boolean committed = false;
        for (Path crash : crashes) {
            MemberLayout crashed = layout(crash, walDir);
            assertEquals(2, countGuards(crashed), crash::toString);
            committed |= MemberReplacement.isPending(crashed);
            MemberLock.acquire(crashed).close();
            assertEquals(committed ? after : before, files(crash), crash::toString);
        }
        assertTrue(committed);
    }

    @Test
    void databaseOfAFailedEtcdStartDoesNotOverwriteTheBackup() throws IOException {
        Path root = directory.resolve("root");
        MemberLayout layout = layout(root, null);
        createMember(layout, Kind.TAKEOVER);
        Path crash = crashWhen(root, null, layout.snapDir().resolve("backup-etcd-1/db"));
        write(crash.resolve("data/member/snap/db"), "empty");
        MemberLock.acquire(layout(crash, null)).close();
        assertEquals(files(root), files(crash));
    }

    @Test
    void guardReplacesTheTouchFileOfAKilledEtcd() throws IOException {
        MemberLayout layout = layout(directory, null);
        createMember(layout, Kind.TAKEOVER);
        write(layout.snapDir().resolve(".touch"), "");
        replace(layout, Kind.TAKEOVER, () -> {});
        assertEquals(2, countGuards(layout));
    }

    @Test
    void recoveryWithAnotherWalDirectoryIsRejected() throws IOException {
        Path root = directory.resolve("root");
        MemberLayout layout = layout(root, "wal");
        createMember(layout, Kind.TAKEOVER);
        Path crash = crashWhen(root, "wal", layout.descriptorFile());
        Map<String, String> before = files(crash);
        String message =
                assertThrows(ConfigException.class, () -> MemberLock.acquire(layout(crash, null)))
                        .getMessage();
        assertTrue(message.contains("use the same --wal-dir"), message);
        assertThrows(
                ConfigException.class,
                () -> DataDirectory.requireQuorateFormat(crash.resolve("data")));
        assertEquals(before, files(crash));
        MemberLock.acquire(layout(crash, "wal")).close();
        assertEquals(files(root), files(crash));
    }

    @Test
    void closeWithoutCommitRestoresTheDirectory() throws IOException {
        MemberLayout layout = layout(directory, null);
        createMember(layout, Kind.TAKEOVER);
        Map<String, String> before = files(directory);
        try (var _ = MemberLock.acquire(layout);
                var replacement = MemberReplacement.begin(layout, Kind.TAKEOVER, () -> {})) {
            write(replacement.stageStores().stateDir().resolve("table"), "new");
            assertThrows(StorageException.LockedException.class, () -> MemberLock.acquire(layout));
        }
        assertEquals(before, files(directory));
        assertFalse(Files.exists(layout.stateDir()));
    }

    @Test
    void logStaysOnTheVolumeThatMemberWalLinksTo() throws IOException {
        MemberLayout layout = layout(directory, null);
        Path volume = Files.createDirectory(directory.resolve("volume"));
        Files.createDirectories(layout.memberDir());
        Files.createSymbolicLink(layout.walDir(), volume);
        createMember(layout, Kind.TAKEOVER);
        replace(layout, Kind.TAKEOVER, () -> {});
        assertEquals("new", Files.readString(volume.resolve("entries")));
        assertTrue(Files.isSymbolicLink(layout.walDir()));
    }

    @Test
    void repeatedTakeoverKeepsEarlierBackups() throws IOException {
        MemberLayout layout = layout(directory, null);
        createMember(layout, Kind.TAKEOVER);
        for (Kind kind : List.of(Kind.TAKEOVER, Kind.ROLLBACK, Kind.TAKEOVER)) {
            replace(layout, kind, () -> {});
        }
        assertEquals("old", files(layout.memberDir()).get("backup-etcd-1/snap/db"));
        assertEquals("new", files(layout.memberDir()).get("backup-etcd-2/wal/" + SEGMENT));
    }

    @Test
    void directoriesOnOneFileSystemShareItsFreeSpace() throws IOException {
        Path other = Files.createDirectory(directory.resolve("other"));
        long most = directory.toFile().getUsableSpace() / 4 * 3;
        DiskSpace.require("the test", Map.of(directory, most));
        assertThrows(
                StorageException.NoSpaceException.class,
                () -> DiskSpace.require("the test", Map.of(directory, most, other, most)));
    }

    private static MemberLayout layout(Path root, String walDir) {
        return new MemberLayout(
                root.resolve("data"), Optional.ofNullable(walDir).map(root::resolve));
    }

    private static long countGuards(MemberLayout layout) {
        return Stream.of(
                        layout.snapDir().resolve(EtcdGuard.SNAP_NAME),
                        layout.walDir().resolve(EtcdGuard.NAME))
                .filter(Files::isDirectory)
                .count();
    }

    private static void createMember(MemberLayout layout, Kind kind) throws IOException {
        if (kind == Kind.TAKEOVER) {
            write(layout.etcdDatabase(), "old");
            write(layout.walDir().resolve(SEGMENT), "old");
        } else {
            write(layout.logDir().resolve("entries"), "old");
            write(layout.stateDir().resolve("table"), "old");
            OLD.write(layout.memberDir());
            EtcdGuard.install(layout);
        }
    }

    private static void replace(MemberLayout layout, Kind kind, Runnable afterStep)
            throws IOException {
        try (var _ = MemberLock.acquire(layout);
                var replacement = MemberReplacement.begin(layout, kind, afterStep)) {
            if (kind == Kind.ROLLBACK) {
                write(replacement.stage(layout.snapDir()).resolve("db"), "new");
                write(replacement.stage(layout.walDir()).resolve(SEGMENT), "new");
            } else {
                DataDirectory staged = replacement.stageStores();
                write(staged.logDir().resolve("entries"), "new");
                write(staged.stateDir().resolve("table"), "new");
            }
            afterStep.run();
            replacement.commit(kind == Kind.ROLLBACK ? OLD : NEW);
        }
    }

    /** Runs a takeover, and returns a copy of the first state in which a file exists. */
    private Path crashWhen(Path root, String walDir, Path file) throws IOException {
        Path crash = directory.resolve("crash");
        replace(
                layout(root, walDir),
                Kind.TAKEOVER,
                () -> {
                    if (Files.exists(file) && !Files.exists(crash)) copy(root, "crash");
                });
        return crash;
    }

    private static void write(Path file, String content) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }

    private Path copy(Path root, String name) {
        Path target = directory.resolve(name);
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.toList()) {
                Files.copy(path, target.resolve(root.relativize(path)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return target;
    }

    /** Returns the contents of all files by relative path, except for the lock file. */
    private static Map<String, String> files(Path root) throws IOException {
        Map<String, String> files = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.filter(Files::isRegularFile).toList()) {
                files.put(root.relativize(path).toString(), Files.readString(path));
            }
        }
        files.remove("data/member/member.lock");
        return files;
    }
}
