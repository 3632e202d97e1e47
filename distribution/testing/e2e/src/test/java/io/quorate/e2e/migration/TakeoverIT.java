package io.quorate.e2e.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Starts Quorate on data directories that etcd wrote. */
@Tag("ci")
final class TakeoverIT {
    /** Keeps recent writes out of etcd's database, so that only its WAL has them. */
    private static final String DELAY_DATABASE_COMMITS = "--backend-batch-interval=1h";

    private static final String ROOT = " --user=root:secret";

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void keepsEverythingThatAKilledMemberAcknowledged() throws IOException {
        String walDirFlag = "--wal-dir=" + members.newDirectory("wal").resolve("wal");
        Member etcd =
                members.start(
                        "etcd",
                        Binaries.etcd37(),
                        walDirFlag,
                        DELAY_DATABASE_COMMITS,
                        "--snapshot-count=5",
                        "--compaction-batch-limit=1",
                        "--compaction-sleep-interval=1h");
        for (int i = 0; i < 6; i++) etcdctl(etcd, "put key value" + i);
        etcdctl(etcd, "compact 6");
        String lease = etcdctl(etcd, "lease grant 100000").split(" ")[1];
        etcdctl(etcd, "put leased value --lease=" + lease);
        etcdctl(etcd, "user add root:secret");
        etcdctl(etcd, "user grant-role root root");
        etcdctl(etcd, "auth enable");
        etcdctl(etcd, "put last value" + ROOT);
        String memberId = etcdctl(etcd, "member list" + ROOT).split(",")[0];
        etcd.kill();
        Map<String, Integer> snapFiles = checksums(etcd.dataDir().resolve("member/snap"));

        Member member = replace(etcd, walDirFlag);
        member.start();
        member.awaitLog("finished scheduled compaction");
        assertEquals(
                "key\nvalue5\nlast\nvalue\nleased\nvalue\n", etcdctl(member, "get a z" + ROOT));
        assertEquals("key\nvalue4\n", etcdctl(member, "get key --rev=6" + ROOT));
        assertFails(member, "get key --rev=5" + ROOT, "has been compacted");
        assertFails(member, "get key", "user name is empty");
        assertEquals(memberId, etcdctl(member, "member list" + ROOT).split(",")[0]);
        etcdctl(member, "lease revoke " + lease + ROOT);
        assertEquals("", etcdctl(member, "get leased" + ROOT));
        assertEquals(snapFiles, checksums(etcd.dataDir().resolve("member/backup-etcd-1/snap")));

        member.kill();
        etcd.addFlags("--wal-dir=" + members.newDirectory("unmounted"));
        assertStartFails(etcd, "member/snap/.touch: is a directory");
    }

    /** The fixtures come from {@code src/test/sh/make-etcd-member.sh}. */
    @ParameterizedTest
    @CsvSource({"3.5.37, file", "3.6.18, xodus"})
    @Tag("DG-04")
    void respondsAsTheEarlierReleaseDid(String version, String backend) throws IOException {
        Member member =
                members.create(
                        "member",
                        Binaries.quorate(),
                        "--storage-log=" + backend,
                        "--storage-state=" + backend,
                        "--advertise-client-urls=http://127.0.0.1:12379");
        Path dataDir = member.dataDir();
        unzip("/takeover/etcd-" + version + ".zip", dataDir);
        member.start();

        StringBuilder transcript = new StringBuilder();
        for (String line : Files.readAllLines(dataDir.resolve("transcript"))) {
            if (!line.startsWith("$ ")) continue;
            transcript.append(line).append('\n').append(etcdctl(member, line.substring(2)));
        }
        assertEquals(Files.readString(dataDir.resolve("transcript")), transcript.toString());
        // etcd 3.5 does not report the revision of the hash.
        assertEquals(
                Files.readString(dataDir.resolve("hashkv")).split(",")[0],
                etcdctl(member, "endpoint hashkv").split(", ")[1]);
        if (!version.startsWith("3.5.")) return;
        URI v2Keys = URI.create("http://" + member.endpoint() + "/v2/keys/?sorted=true");
        try (InputStream response = v2Keys.toURL().openStream()) {
            assertEquals(
                    Files.readString(dataDir.resolve("v2-keys")),
                    new String(response.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    /** The WAL of a restored member starts at index 1, but does not contain the restored keys. */
    @Test
    void restoredDataReachesANewEtcdMember() {
        Member source = members.start("source", Binaries.etcd37());
        etcdctl(source, "put key value");
        Path snapshot = source.directory().resolve("snapshot.db");
        etcdctl(source, "snapshot save " + snapshot);
        source.kill();
        Member member = members.create("member", Binaries.quorate());
        String restore =
                "snapshot restore %s --data-dir=%s --name=m1 --initial-cluster=m1=%3$s"
                        + " --initial-advertise-peer-urls=%3$s";
        Exec.Result restored =
                run(
                        Binaries.etcdutl37(),
                        restore.formatted(snapshot, member.dataDir(), member.peerUrl()));
        assertEquals(0, restored.exitCode(), restored::stderr);
        member.start();

        Member learner = members.create("learner", Binaries.etcd37()).asClusterMember();
        etcdctl(member, "member add m2 --learner --peer-urls=" + learner.peerUrl());
        learner.addFlags(
                        "--name=m2",
                        "--initial-cluster-state=existing",
                        "--initial-cluster=m1=" + member.peerUrl() + ",m2=" + learner.peerUrl())
                .start();
        assertEquals("key\nvalue\n", etcdctl(learner, "get key --consistency=s"));
    }

    @Test
    void forceNewClusterKeepsWritesAndAlarms() {
        Member etcd = members.start("etcd", Binaries.etcd37(), DELAY_DATABASE_COMMITS);
        etcdctl(etcd, "put key value");
        etcd.stop();
        etcd.addFlags("--quota-backend-bytes=1").start();
        assertFails(etcd, "put rejected value", "database space exceeded");
        // A second voter that never starts makes the cluster lose its quorum.
        etcdctl(etcd, "member add lost --peer-urls=http://127.0.0.1:" + Member.freePort());
        etcd.kill();

        Member member = replace(etcd, "--force-new-cluster");
        member.start();
        assertEquals("key\nvalue\n", etcdctl(member, "get a z"));
        assertEquals(1, etcdctl(member, "member list").lines().count());
        assertTrue(etcdctl(member, "alarm list").contains("NOSPACE"));
    }

    @Test
    void secondTakeoverUsesTheDataWrittenAfterARollback() {
        Member etcd = members.start("etcd", Binaries.etcd37(), DELAY_DATABASE_COMMITS);
        etcdctl(etcd, "put a etcd");
        etcd.kill();
        Member member = replace(etcd);
        member.start();
        etcdctl(member, "put b quorate");
        member.kill();
        Exec.Result rollback =
                run(Binaries.quorateEtcdutl(), "rollback --data-dir=" + etcd.dataDir());
        assertEquals(0, rollback.exitCode(), rollback::stderr);
        etcd.start();
        rollback = run(Binaries.quorateEtcdutl(), "rollback --data-dir=" + etcd.dataDir());
        assertEquals(etcd.dataDir() + " is in etcd's format.\n", rollback.stdout());
        etcdctl(etcd, "put c etcd");
        etcd.kill();

        member.start();
        assertEquals("a\netcd\nb\nquorate\nc\netcd\n", etcdctl(member, "get a z"));
        assertTrue(Files.exists(etcd.dataDir().resolve("member/backup-etcd-2/snap/db")));
    }

    @Test
    void bootstrapsWhereEtcdFailedToBootstrap() {
        Member etcd = members.create("etcd", Binaries.etcd37(), "--initial-cluster-state=existing");
        etcd.launch();
        assertEquals(1, etcd.awaitExit());
        assertTrue(Files.exists(etcd.dataDir().resolve("member/snap/db")));

        Member member = replace(etcd);
        member.start();
        etcdctl(member, "put key value");
    }

    @Test
    void rejectedDirectoryIsUnchanged() throws IOException {
        Path walDir = members.newDirectory("wal").resolve("wal");
        String walDirFlag = "--wal-dir=" + walDir;
        Member etcd = members.start("etcd", Binaries.etcd37(), walDirFlag);
        etcdctl(etcd, "put key to-be-corrupted");
        assertStartFails(replace(etcd, walDirFlag), "in use by a running etcd");
        etcd.stop();
        Map<String, Integer> dataFiles = checksums(etcd.dataDir());
        Map<String, Integer> walFiles = checksums(walDir);

        Exec.Result restore =
                run(
                        Binaries.quorateEtcdutl(),
                        "snapshot restore "
                                + etcd.dataDir()
                                + " --data-dir="
                                + etcd.directory().resolve("restored"));
        assertTrue(restore.stderr().contains("converts it in place"), restore::toString);
        assertStartFails(replace(etcd), "use the same --wal-dir as etcd");
        assertStartFails(
                members.create("mistyped", Binaries.quorate(), walDirFlag), "check --data-dir");
        assertStartFails(
                replace(etcd, walDirFlag, "--storage-state=memory"), "does not persist data");
        Path marker = Files.writeString(etcd.dataDir().resolveSibling("safe_guard"), "namespace");
        assertStartFails(replace(etcd, walDirFlag), "etcd-backup-restore manages");
        Files.delete(marker);
        Path segment = walDir.resolve("0000000000000000-0000000000000000.wal");
        byte[] original = corrupt(segment, 0);
        assertStartFails(replace(etcd, walDirFlag), "does not match its checksum");
        Files.write(segment, original);
        // The byte before a value is its length.
        Path database = etcd.dataDir().resolve("member/snap/db");
        original = corrupt(database, -1);
        assertStartFails(replace(etcd, walDirFlag), "is not an mvccpb.KeyValue");
        Files.write(database, original);

        assertEquals(dataFiles, checksums(etcd.dataDir()));
        assertEquals(walFiles, checksums(walDir));
        assertFalse(Files.exists(etcd.dataDir().resolve("member/state")));
        etcd.start();
        assertEquals("key\nto-be-corrupted\n", etcdctl(etcd, "get key"));
    }

    /** Flips a bit at an offset from each copy of the test value, and returns the old content. */
    private static byte[] corrupt(Path file, int offset) throws IOException {
        byte[] original = Files.readAllBytes(file);
        byte[] corrupted = original.clone();
        Matcher value =
                Pattern.compile("to-be-corrupted", Pattern.LITERAL)
                        .matcher(new String(original, StandardCharsets.ISO_8859_1));
        while (value.find()) corrupted[value.start() + offset] ^= 0x40;
        Files.write(file, corrupted);
        return original;
    }

    /** Returns an unstarted Quorate member on the directory of an etcd member. */
    private Member replace(Member etcd, String... flags) {
        return members.createIn(etcd.directory(), "member", Binaries.quorate(), flags);
    }

    private static void assertStartFails(Member member, String message) {
        int logStart = member.log().length();
        member.launch();
        assertEquals(1, member.awaitExit(), member::diagnostics);
        assertTrue(member.log().substring(logStart).contains(message), member::diagnostics);
    }

    private static void assertFails(Member member, String arguments, String message) {
        Exec.Result result = member.etcdctl(arguments.split(" "));
        assertTrue(result.stderr().contains(message), result::toString);
    }

    private static String etcdctl(Member member, String arguments) {
        return member.etcdctl(arguments.split(" ")).output();
    }

    private static Exec.Result run(Path program, String arguments) {
        List<String> command = new ArrayList<>(List.of(arguments.split(" ")));
        command.addFirst(program.toString());
        return Exec.run(command, Map.of(), "");
    }

    private static Map<String, Integer> checksums(Path directory) throws IOException {
        Map<String, Integer> checksums = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path file : paths.filter(path -> path.toFile().length() > 0).toList()) {
                if (Files.isDirectory(file)) continue;
                String name = directory.relativize(file).toString();
                checksums.put(name, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return checksums;
    }

    private static void unzip(String resource, Path directory) throws IOException {
        try (var zip = new ZipInputStream(TakeoverIT.class.getResourceAsStream(resource))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.isDirectory()) continue;
                Path file = directory.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
    }
}
