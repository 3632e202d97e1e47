package io.quorate.e2e.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Tests what etcd, scripts and later starts find in a data directory. */
@Tag("ci")
final class DataDirectoryIT {
    private static final String SNAP_GUARD = "member/snap/.touch: is a directory";
    private static final String WAL_GUARD = "run-etcdutl-rollback";

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void etcdRefusesTheDirectoryAndTheMemberRestartsWithItsPlugins() throws IOException {
        String walFlag = "--wal-dir=" + members.newDirectory("volume").resolve("wal");
        Member first =
                members.start(
                        "a",
                        Binaries.quorate(),
                        walFlag,
                        "--storage-state=xodus",
                        "--transport=http2");
        etcdctl(first, "put", "key", "value");
        first.kill();
        assertEtcdRefuses(SNAP_GUARD, first.directory(), emptyWalDirFlag());
        Path snapDir = first.dataDir().resolve("member/snap");
        Files.delete(snapDir.resolve(".touch/README"));
        Files.delete(snapDir.resolve(".touch"));
        assertEtcdRefuses(WAL_GUARD, first.directory(), walFlag);
        assertEtcdRefuses(WAL_GUARD, first.directory());

        Member second = members.createIn(first.directory(), "a", Binaries.quorate(), walFlag);
        second.start();
        assertEquals("value", etcdctl(second, "get", "key", "--print-value-only"));
        assertEquals(
                "format=2\nstorage-log=file\nstorage-state=xodus\ntransport=http2\n",
                Files.readString(second.dataDir().resolve("member/descriptor")));
        assertFalse(Files.exists(snapDir.resolve("db")));
        assertTrue(Files.isDirectory(snapDir.resolve(".touch")));
    }

    @Test
    @Tag("SD-33")
    void restoredDirectoryHasMemberWalAndAcceptsItAsWalDirectory() {
        Member source = members.start("source", Binaries.etcd37());
        etcdctl(source, "put", "key", "value");
        String snapshot = source.directory().resolve("snapshot.db").toString();
        etcdctl(source, "snapshot", "save", snapshot);
        Member member = members.create("default", Binaries.quorate());
        String dataFlag = "--data-dir=" + member.dataDir();
        run(Binaries.quorateEtcdutl(), "snapshot", "restore", snapshot, dataFlag);
        assertEtcdRefuses(SNAP_GUARD, member.directory());
        assertEtcdRefuses(SNAP_GUARD, member.directory(), emptyWalDirFlag());

        String walFlag = "--wal-dir=" + member.dataDir().resolve("member/wal");
        member.addFlags(walFlag).start();
        assertEquals("value", etcdctl(member, "get", "key", "--print-value-only"));
        String endpoint = "--endpoints=http://" + member.endpoint().replace("http://", "");
        List<String> set =
                List.of(
                        Binaries.etcdctl34().toString(),
                        endpoint,
                        "--timeout=60s",
                        "--total-timeout=60s",
                        "set",
                        "foo",
                        "bar");
        assertEquals("bar", Exec.run(set, Map.of("ETCDCTL_API", "2"), "").stdout().strip());
        member.stop();
        run(Binaries.quorateEtcdctl(), endpoint, "migrate", dataFlag, walFlag);
        member.start();
        assertEquals("bar", etcdctl(member, "get", "/foo", "--print-value-only"));
    }

    @Test
    void offlineCopiesKeepThePluginsOfTheirSource() throws IOException {
        Member source = members.start("a", Binaries.quorate(), "--storage-log=xodus");
        source.stop();
        String dataDir = source.dataDir().toString();
        Path copy = source.directory().resolve("copy");
        run(
                Binaries.quorateEtcdutl(),
                "migrate",
                "--data-dir=" + dataDir,
                "--into=" + copy,
                "--storage-state=xodus");
        assertEquals(
                "format=2\nstorage-log=xodus\nstorage-state=xodus\ntransport=tcp\n",
                Files.readString(copy.resolve("member/descriptor")));

        Path backup = source.directory().resolve("backup");
        List<String> restore =
                List.of(
                        Binaries.quorateEtcdutl().toString(),
                        "snapshot",
                        "restore",
                        dataDir,
                        "--data-dir=" + backup);
        String advice = Exec.run(restore, Map.of(), "").stderr().split("\"etcdutl |\"")[1];
        run(Binaries.quorateEtcdutl(), advice.split(" "));
        assertTrue(Files.readString(backup.resolve("member/log/STAMP")).contains("xodus"));
    }

    @Test
    void backupOfEtcdctlCopiesV3KeysByDefault() {
        Member source = members.start("source", Binaries.quorate());
        run(
                Binaries.quorateEtcdctl(),
                "--endpoints=" + source.endpoint(),
                "--dial-timeout=60s",
                "--command-timeout=60s",
                "put",
                "key",
                "value");
        source.stop();
        List<String> backup =
                List.of(
                        Binaries.quorateEtcdctl().toString(),
                        "backup",
                        "--data-dir=" + source.dataDir(),
                        "--backup-dir=" + source.directory().resolve("backup"));

        String log = Exec.run(backup, Map.of("ETCDCTL_API", "2"), "").stderr();

        assertTrue(log.contains("\"keys\": 1"), log);
    }

    private String emptyWalDirFlag() {
        return "--wal-dir=" + members.newDirectory("unmounted");
    }

    private void assertEtcdRefuses(String error, Path directory, String... flags) {
        for (Path executable : List.of(Binaries.etcd37(), Binaries.etcd34())) {
            Member etcd = members.createIn(directory, "etcd", executable, flags);
            etcd.launch();
            assertNotEquals(0, etcd.awaitExit(), etcd::diagnostics);
            assertTrue(etcd.log().contains(error), etcd::diagnostics);
        }
    }

    private static String etcdctl(Member member, String... arguments) {
        return member.etcdctl(arguments).output().strip();
    }

    private static String run(Path executable, String... arguments) {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.addFirst(executable.toString());
        return Exec.run(command, Map.of(), "").output().strip();
    }
}
