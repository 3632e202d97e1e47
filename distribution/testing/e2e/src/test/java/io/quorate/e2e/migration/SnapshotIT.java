package io.quorate.e2e.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.PutRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.EtcdClient;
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
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Exchanges snapshots between Quorate and etcd in both directions, with the tools of both. */
@Tag("ci")
class SnapshotIT {
    private static final Map<String, String> ENVIRONMENT =
            Map.of("JAVA_HOME", System.getProperty("java.home"), "QUORATE_JAVA_OPTS", "-Xmx256m");
    private static final Pattern HASH = Pattern.compile("\"hash\":(\\d+)");

    private static final String KEEP_REVISION = "--bump-revision=0";

    @RegisterExtension final Members members = Members.perTest();

    /**
     * Quorate saves, both etcdutl binaries report the same status, and etcd restores and serves the
     * data.
     */
    @Test
    @Tag("MA-17")
    @Tag("MA-16")
    @Tag("UT-02")
    @Tag("UT-07")
    void etcdRestoresQuorateSnapshot() throws IOException {
        Member quorate = members.start("quorate", Binaries.quorate());
        populate(quorate);
        Path file = members.newDirectory("files").resolve("quorate.db");
        saveSnapshot(quorate, file);
        String hash = kvHash(quorate);
        String keys = etcdctl(quorate, "get", "", "--prefix");
        quorate.stop();

        for (String format : List.of("simple", "table", "json", "fields")) {
            assertEquals(
                    etcdutl(
                            Binaries.etcdutl37(),
                            "snapshot",
                            "status",
                            file.toString(),
                            "-w",
                            format),
                    etcdutl(
                            Binaries.quorateEtcdutl(),
                            "snapshot",
                            "status",
                            file.toString(),
                            "-w",
                            format));
        }
        Member etcd = members.create("etcd", Binaries.etcd37());
        restore(Binaries.etcdutl37(), file, etcd);
        etcd.start();
        assertEquals(hash, kvHash(etcd));
        assertEquals(keys, etcdctl(etcd, "get", "", "--prefix"));
        etcdctl(etcd, "put", "after", "restore");
        etcd.stop();

        // etcd's hashkv opens the file for writing, so it must run last.
        assertEquals(
                etcdutl(Binaries.quorateEtcdutl(), "hashkv", file.toString(), "-w", "json"),
                etcdutl(Binaries.etcdutl37(), "hashkv", file.toString(), "-w", "json"));
    }

    /**
     * etcd saves, and Quorate restores and serves the data, also after a kill and a
     * defragmentation.
     */
    @Test
    @Tag("UT-03")
    @Tag("SD-41")
    void quorateRestoresEtcdSnapshot() throws IOException {
        Member etcd = members.start("etcd", Binaries.etcd37());
        populate(etcd);
        Path file = members.newDirectory("files").resolve("etcd.db");
        saveSnapshot(etcd, file);
        String hash = kvHash(etcd);
        String keys = etcdctl(etcd, "get", "", "--prefix");
        etcd.stop();

        Member quorate = members.create("quorate", Binaries.quorate());
        restore(Binaries.quorateEtcdutl(), file, quorate, KEEP_REVISION);
        assertTrue(
                etcdutl(
                                Binaries.quorateEtcdutl(),
                                "hashkv",
                                quorate.dataDir().toString(),
                                "-w",
                                "json")
                        .contains(hash));
        // Without --initial-cluster: the restored directory defines the membership.
        quorate.asClusterMember().addFlags("--name=m1").start();
        assertEquals(hash, kvHash(quorate));
        assertEquals(keys, etcdctl(quorate, "get", "", "--prefix"));
        etcdctl(quorate, "put", "after", "restore");
        quorate.kill();
        quorate.start();
        assertEquals("after\nrestore\n", etcdctl(quorate, "get", "after"));
        quorate.stop();
        etcdutl(Binaries.quorateEtcdutl(), "defrag", "--data-dir", quorate.dataDir().toString());
        quorate.start();
        assertEquals("after\nrestore\n", etcdctl(quorate, "get", "after"));
    }

    /** The standard output of etcdctl 3.4 is that of 3.5, which added the notice. */
    @Test
    @Tag("CT-45")
    void etcdctlChecksAndRestoresSnapshotsAsInEtcd35() throws IOException {
        Member etcd = members.start("etcd", Binaries.etcd37());
        populate(etcd);
        Path file = members.newDirectory("files").resolve("etcd.db");
        saveSnapshot(etcd, file);
        String hash = kvHash(etcd);
        etcd.stop();

        for (String format : List.of("simple", "table", "json", "fields")) {
            List<String> args = List.of("-w", format, "snapshot", "status", file.toString());
            Exec.Result status = run(Binaries.quorateEtcdctl(), args);
            assertEquals(0, status.exitCode(), status::stderr);
            assertEquals(run(Binaries.etcdctl34(), args).stdout(), status.stdout());
            assertEquals("Deprecated: Use `etcdutl snapshot status` instead.\n\n", status.stderr());
        }
        Member quorate = members.create("quorate", Binaries.quorate());
        restore(
                Binaries.quorateEtcdctl(),
                file,
                quorate,
                KEEP_REVISION,
                "--endpoints=unused:1",
                "--cacert=none");
        quorate.start();
        assertEquals(hash, kvHash(quorate));

        Files.writeString(file, "not a snapshot");
        List<String> args = List.of("snapshot", "status", file.toString());
        assertEquals(1, run(Binaries.quorateEtcdctl(), args).exitCode());
        assertEquals(128, run(Binaries.quorateEtcdctl(), args.subList(0, 2)).exitCode());
    }

    @Test
    void snapshotWithoutAQuorumIsSavedWithAWarning() {
        Cluster cluster =
                new Cluster(members, Binaries.quorate()).withMember("a").withMember("b").start();
        String file = members.newDirectory("files").resolve("saved.db").toString();
        List<String> save =
                List.of(
                        "--endpoints",
                        cluster.member("a").endpoint(),
                        "--dial-timeout=60s",
                        "snapshot",
                        "save",
                        file);
        cluster.await(() -> {
            Exec.Result current = run(Binaries.quorateEtcdctl(), save);
            return current.exitCode() == 0 && !current.stderr().contains("stale");
        });
        cluster.member("b").kill();

        Exec.Result stale = run(Binaries.quorateEtcdctl(), save);
        assertEquals(0, stale.exitCode(), stale::stderr);
        assertTrue(
                stale.stderr().contains("Warning: the member could not reach a quorum"),
                stale::stderr);
        etcdutl(Binaries.etcdutl37(), "snapshot", "status", file);
    }

    /** The database file of a stopped etcd has no trailing checksum. */
    @Test
    @Tag("UT-13")
    @Tag("SD-40")
    void databaseFileOfStoppedEtcdRestoresWithSkipHashCheck() {
        Member etcd = members.start("etcd", Binaries.etcd37());
        populate(etcd);
        String hash = kvHash(etcd);
        etcd.stop();
        Path file = etcd.dataDir().resolve("member/snap/db");
        Member quorate = members.create("quorate", Binaries.quorate());

        Exec.Result restoreResult = tryRestore(Binaries.quorateEtcdutl(), file, quorate);
        assertEquals(1, restoreResult.exitCode());
        assertTrue(
                restoreResult
                        .stderr()
                        .contains("Error: snapshot missing hash but --skip-hash-check=false"),
                restoreResult.stderr());
        assertFalse(Files.exists(quorate.dataDir()));

        restore(Binaries.quorateEtcdutl(), file, quorate, "--skip-hash-check", KEEP_REVISION);
        quorate.start();
        assertEquals(hash, kvHash(quorate));
    }

    @Test
    @Tag("UT-05")
    void bumpRevisionKeepsEtcdsKeysAndReachesAtLeastItsRevision() {
        Member source = members.start("source", Binaries.quorate());
        populate(source);
        Path file = source.dataDir().resolveSibling("bump.db");
        saveSnapshot(source, file);
        source.stop();
        String[] flags = {"--bump-revision=50000000000000", "--mark-compacted"};
        Member quorate = members.create("quorate", Binaries.quorate());
        restore(Binaries.quorateEtcdutl(), file, quorate, flags);
        Member etcd = members.create("etcd", Binaries.etcd37());
        restore(Binaries.etcdutl37(), file, etcd, flags);
        List<String> keys = new ArrayList<>();
        List<Long> revisions = new ArrayList<>();
        for (Member member : List.of(quorate, etcd)) {
            member.start();
            String fields = etcdctl(member, "get", "", "--prefix", "-w", "fields");
            keys.add(fields.substring(fields.indexOf("\"Key\"")));
            revisions.add(
                    Long.valueOf(fields.replaceFirst("(?s).*?\"Revision\" : (\\d+).*", "$1")));
            member.stop();
        }
        assertEquals(keys.get(1), keys.get(0));
        assertTrue(revisions.get(0) >= revisions.get(1), revisions::toString);
    }

    @Test
    @Tag("UT-04")
    void corruptSnapshotIsRejectedWithoutCreatingDataDirectory() throws IOException {
        Member source = members.start("source", Binaries.quorate());
        populate(source);
        Path file = source.dataDir().resolveSibling("corrupted.db");
        saveSnapshot(source, file);
        source.stop();
        byte[] original = Files.readAllBytes(file);
        Member quorate = members.create("quorate", Binaries.quorate());

        byte[] corruptedBytes = original.clone();
        corruptedBytes[original.length / 2] ^= 1;
        assertRestoreFails(quorate, Files.write(file, corruptedBytes), "Error: expected sha256 [");
        assertRestoreFails(
                quorate,
                Files.write(file, Arrays.copyOf(original, original.length / 2)),
                "is truncated");
        assertRestoreFails(quorate, Files.write(file, new byte[100_000]), "is not a bbolt file");
    }

    private void assertRestoreFails(Member member, Path file, String expected) {
        Exec.Result result = tryRestore(Binaries.quorateEtcdutl(), file, member);
        assertEquals(1, result.exitCode());
        assertTrue(result.stderr().contains(expected), result.stderr());
        assertTrue(result.stderr().contains(file.toString()), result.stderr());
        assertFalse(Files.exists(member.dataDir()));
    }

    /** Compares exit codes and output for command lines that need no data. */
    @Test
    @Tag("UT-01")
    @Tag("UT-08")
    void helpAndUsageErrorsMatchEtcdutl() {
        for (String commandLine :
                List.of(
                        "",
                        "help",
                        "--help",
                        "snapshot",
                        "help snapshot",
                        "snapshot status",
                        "snapshot status nofile",
                        "snapshot status --help",
                        "bogus",
                        "--bogus",
                        "defrag",
                        "defrag --help",
                        "hashkv",
                        "hashkv nofile",
                        "hashkv nofile -w bad",
                        "hashkv --help",
                        "migrate",
                        "migrate --help",
                        "migrate --data-dir x --target-version 3",
                        "migrate --data-dir x --target-version 3.4",
                        "completion",
                        "completion tcsh",
                        "completion --help",
                        "version --help",
                        "snapshot restore",
                        "snapshot restore a --bump-revision 5",
                        "snapshot restore a --mark-compacted")) {
            List<String> args = commandLine.isEmpty() ? List.of() : List.of(commandLine.split(" "));
            Exec.Result etcd = withoutExtensions(run(Binaries.etcdutl37(), args));
            Exec.Result quorate = withoutExtensions(run(Binaries.quorateEtcdutl(), args));
            assertEquals(etcd, quorate, "etcdutl " + commandLine);
        }
    }

    /**
     * Removes what only Quorate's etcdutl has, its additional commands and the extra {@code
     * migrate} flags, and normalizes the column widths that they change.
     */
    private static Exec.Result withoutExtensions(Exec.Result result) {
        return new Exec.Result(
                result.exitCode(),
                withoutExtensions(result.stdout()),
                withoutExtensions(result.stderr()));
    }

    private static String withoutExtensions(String help) {
        String flags =
                "crypto-plugin|into|no-ttl|plugins-dir|storage-\\w+|transformer|v2-keys|wal-dir";
        return help.replaceAll(
                        "(?m)^ +(backups?|rollback|support-archive|--(" + flags + ")) .*\n", "")
                .replaceAll("(?m)^(  [a-z]+) +(?=[A-Z])", "$1 ")
                .replaceAll("(?m)^( +(-\\w, )?--\\S+( \\S+)?) {2,}", "$1   ");
    }

    /**
     * Moves a snapshot of {@code -Dsnapshot.megabytes} through a 256 MiB heap, and prints the
     * throughput.
     */
    @Test
    @Tag("MA-17")
    void largeSnapshotRoundTripsWithSmallHeap() throws IOException {
        int megabytes = Integer.getInteger("snapshot.megabytes", 24);
        Member quorate =
                members.create("quorate", Binaries.quorate(), "--quota-backend-bytes", "8589934592")
                        .withEnv("QUORATE_JAVA_OPTS", "-Xmx256m");
        quorate.start();
        try (EtcdClient client = new EtcdClient(quorate)) {
            populate(client, megabytes);
        }
        Path directory = members.newDirectory("files");
        Path file = directory.resolve("large.db");
        runAndPrintThroughput("quorate: save", file, () -> saveSnapshot(quorate, file));
        String hash = kvHash(quorate);
        String expectedKeyCount = keyCount(quorate);
        assertEquals(megabytes * 16, Integer.parseInt(expectedKeyCount));
        runAndPrintThroughput(
                "quorate: status",
                file,
                () ->
                        assertEquals(
                                etcdutl(
                                        Binaries.etcdutl37(),
                                        "snapshot",
                                        "status",
                                        file.toString()),
                                etcdutl(
                                        Binaries.quorateEtcdutl(),
                                        "snapshot",
                                        "status",
                                        file.toString())));
        quorate.stop();

        Member etcd =
                members.create("etcd", Binaries.etcd37(), "--quota-backend-bytes", "8589934592");
        runAndPrintThroughput(
                "etcd: restore", file, () -> restore(Binaries.etcdutl37(), file, etcd));
        etcd.start();
        assertEquals(hash, kvHash(etcd));
        assertEquals(expectedKeyCount, keyCount(etcd));
        Path etcdSnapshot = directory.resolve("back.db");
        runAndPrintThroughput("etcd: save", file, () -> saveSnapshot(etcd, etcdSnapshot));
        etcd.stop();

        Member restoredMember =
                members.create("again", Binaries.quorate(), "--quota-backend-bytes", "8589934592")
                        .withEnv("QUORATE_JAVA_OPTS", "-Xmx256m");
        runAndPrintThroughput(
                "quorate: restore",
                etcdSnapshot,
                () ->
                        restore(
                                Binaries.quorateEtcdutl(),
                                etcdSnapshot,
                                restoredMember,
                                KEEP_REVISION));
        restoredMember.start();
        assertEquals(hash, kvHash(restoredMember));
        assertEquals(expectedKeyCount, keyCount(restoredMember));
    }

    /** Returns the number of keys. */
    private static String keyCount(Member member) {
        String output = etcdctl(member, "get", "", "--prefix", "--count-only", "-w", "fields");
        return output.lines()
                .filter(line -> line.startsWith("\"Count\" : "))
                .map(line -> line.substring("\"Count\" : ".length()))
                .findFirst()
                .orElseThrow(() -> new AssertionError(output));
    }

    /** Writes with several threads, retrying puts that time out on a slow machine. */
    private static void populate(EtcdClient client, int megabytes) {
        int writers = 8;
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < writers; i++) {
            int writer = i;
            threads.add(
                    Thread.ofVirtual().start(() -> populate(client, megabytes, writer, writers)));
        }
        try {
            for (Thread thread : threads) thread.join();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static void populate(EtcdClient client, int megabytes, int writer, int writers) {
        Random random = new Random(writer);
        byte[] value = new byte[64 << 10];
        for (int i = writer; i < megabytes * 16; i += writers) {
            random.nextBytes(value);
            PutRequest put =
                    PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("large/%08d".formatted(i)))
                            .setValue(ByteString.copyFrom(value))
                            .build();
            boolean done = false;
            while (!done) done = tryPut(client, put);
        }
    }

    private static boolean tryPut(EtcdClient client, PutRequest put) {
        try {
            return client.kvBlocking.put(put).hasHeader();
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) throw e;
            return false;
        }
    }

    private static void runAndPrintThroughput(String label, Path file, Runnable task) {
        long start = System.nanoTime();
        task.run();
        double seconds = (System.nanoTime() - start) / 1e9;
        double megabytes = file.toFile().length() / 1e6;
        System.out.printf(
                "%s: %.1f MB in %.1f s, %.0f MB/s%n",
                label, megabytes, seconds, megabytes / seconds);
    }

    /** Writes keys with several versions, deletions, an empty value and a compaction. */
    private static void populate(Member member) {
        for (int i = 0; i < 60; i++) etcdctl(member, "put", "key" + i % 40, "value" + i);
        etcdctl(member, "del", "key7");
        etcdctl(member, "put", "empty", "");
        etcdctl(member, "compaction", "30", "--physical");
        etcdctl(member, "del", "key8");
    }

    private static void saveSnapshot(Member member, Path file) {
        etcdctl(member, "snapshot", "save", file.toString());
    }

    private static String kvHash(Member member) {
        Matcher hash = HASH.matcher(etcdctl(member, "endpoint", "hashkv", "-w", "json"));
        assertTrue(hash.find());
        return hash.group(1);
    }

    private static String etcdctl(Member member, String... args) {
        List<String> commandLine = new ArrayList<>(List.of("--endpoints", member.endpoint()));
        commandLine.addAll(List.of("--dial-timeout=60s", "--command-timeout=600s"));
        commandLine.addAll(List.of(args));
        Exec.Result result = run(Binaries.etcdctl37(), commandLine);
        assertEquals(
                0,
                result.exitCode(),
                () -> commandLine + ": " + result.stderr() + member.diagnostics());
        return result.stdout();
    }

    private static String etcdutl(Path executable, String... args) {
        Exec.Result result = run(executable, List.of(args));
        assertEquals(0, result.exitCode(), () -> List.of(args) + ": " + result.stderr());
        return result.stdout();
    }

    private static void restore(Path executable, Path file, Member member, String... extraFlags) {
        tryRestore(executable, file, member, extraFlags).output();
    }

    private static Exec.Result tryRestore(
            Path executable, Path file, Member member, String... extraFlags) {
        String peerUrl = "http://127.0.0.1:" + member.peerPort();
        List<String> commandLine = new ArrayList<>();
        commandLine.addAll(List.of("snapshot", "restore", file.toString()));
        commandLine.addAll(List.of("--data-dir", member.dataDir().toString(), "--name", "m1"));
        commandLine.addAll(List.of("--initial-cluster", "m1=" + peerUrl));
        commandLine.addAll(List.of("--initial-advertise-peer-urls", peerUrl));
        commandLine.addAll(List.of(extraFlags));
        return run(executable, commandLine);
    }

    private static Exec.Result run(Path executable, List<String> args) {
        List<String> command = new ArrayList<>(List.of(executable.toString()));
        command.addAll(args);
        return Exec.run(command, ENVIRONMENT, "");
    }
}
