package io.quorate.etcdutl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.api.common.Sha256;
import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.server.offline.OfflineState;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;

/** Runs the commands in-process on a small snapshot. */
class EtcdutlTest {
    private static final String PEER_URL = "http://127.0.0.1:2380";

    @TempDir Path directory;

    private Path snapshot;
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    /**
     * Writes revisions 2 to 6: two live keys, one of them with two versions, and one deleted key.
     */
    @BeforeEach
    void writeSnapshot() throws IOException {
        snapshot = directory.resolve("snapshot.db");
        BoltWriter writer =
                BoltWriter.plan(sink -> {
                    sink.beginBucket(utf8("cluster"));
                    sink.put(utf8("clusterVersion"), utf8("3.7.0"));
                    sink.beginBucket(utf8("key"));
                    sink.put(revisionKey(2), keyValue("a", 2, 2, 1));
                    sink.put(revisionKey(3), keyValue("b", 3, 3, 1));
                    sink.put(revisionKey(4), keyValue("c", 4, 4, 1));
                    sink.put(revisionKey(5), keyValue("a", 2, 5, 2));
                    byte[] tombstone =
                            ByteBuffer.allocate(18).put(revisionKey(6)).put((byte) 't').array();
                    sink.put(tombstone, new byte[] {0x0a, 1, 'c'});
                    sink.beginBucket(utf8("meta"));
                    sink.put(utf8("consistent_index"), new byte[] {0, 0, 0, 0, 0, 0, 0, 9});
                    sink.put(utf8("storageVersion"), utf8("3.7.0"));
                });
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        writer.writeTo(bytes);
        Files.write(snapshot, bytes.toByteArray());
        byte[] digest = Sha256.newDigest().digest(bytes.toByteArray());
        Files.write(snapshot, digest, StandardOpenOption.APPEND);
    }

    @Test
    @Tag("UT-01")
    @Tag("UT-02")
    void snapshotStatusSupportsEachOutputFormat() {
        assertEquals(0, run("snapshot", "status", snapshot.toString()));
        String[] simpleFields = out().strip().split(", ");
        assertEquals(List.of("6", "2", "16 kB", "3.7.0"), List.of(simpleFields).subList(1, 5));
        String hash = Long.toString(Long.parseLong(simpleFields[0], 16));
        assertEquals(0, run("snapshot", "status", snapshot.toString(), "-w", "json"));
        assertEquals(
                "{\"hash\":"
                        + hash
                        + ",\"revision\":6,\"totalKey\":2,\"totalSize\":16384,\"version\":\"3.7.0\"}\n",
                out());
        assertEquals(0, run("snapshot", "status", snapshot.toString(), "-w", "fields"));
        assertEquals(
                "\"Hash\" : "
                        + hash
                        + "\n"
                        + "\"Revision\" : 6\n"
                        + "\"Keys\" : 2\n"
                        + "\"Size\" : 16384\n"
                        + "\"Version\" : 3.7.0\n",
                out());
        assertEquals(0, run("snapshot", "status", snapshot.toString(), "-w", "table"));
        assertTrue(out().contains("│ TOTAL KEYS │"), out());
        assertEquals(4, run("snapshot", "status", snapshot.toString(), "-w", "protobuf"));
        assertEquals("Error: protobuf not supported as output format\n", err());
        assertEquals(4, run("snapshot", "status", snapshot.toString(), "-w", "hex"));
        assertEquals("Error: unsupported output format\n", err());
    }

    @Test
    @Tag("UT-03")
    @Tag("UT-07")
    @Tag("UT-08")
    void restoredDataDirectoryHasSameHashAsSnapshot() {
        Path dataDir = directory.resolve("data");
        assertEquals(0, run("hashkv", snapshot.toString()));
        String hash = out();
        assertEquals(0, restore(dataDir));
        assertTrue(err().contains("\trestored snapshot\t{\"path\": \"" + snapshot), err());
        assertTrue(err().contains("\tadded member\t{\"cluster-id\": \""), err());
        assertTrue(err().contains("\"added-peer-peer-urls\": [\"" + PEER_URL + "\"]}"), err());
        assertEquals(0, run("hashkv", dataDir.toString()));
        assertEquals(hash, out());
        assertEquals(0, run("defrag", "--data-dir", dataDir.toString()));
        assertTrue(err().contains("\tfinished defragmenting directory\t"), err());
        assertEquals(0, run("hashkv", dataDir.toString()));
        assertEquals(hash, out());
        assertEquals(
                0, run("migrate", "--data-dir", dataDir.toString(), "--target-version", "3.7"));
        assertTrue(err().contains("\tstorage version up-to-date\t"), err());
        assertEquals(
                1, run("migrate", "--data-dir", dataDir.toString(), "--target-version", "3.6"));
        assertTrue(err().contains("cannot migrate storage version \"3.7.0\""), err());
        assertEquals(1, run("hashkv", dataDir.toString(), "--rev", "7"));
        assertEquals("Error: mvcc: required revision is a future revision\n", err());
    }

    @Test
    void migrationToAnotherPluginAsksForTheNewDirectory() {
        assertEquals(1, run("migrate", "--data-dir", "d", "--storage-state", "xodus"));
        assertTrue(err().contains("required flag(s) \"into\" not set"), this::err);
    }

    @Test
    void malformedTargetVersionIsRejectedWithEtcdsMessage() {
        assertEquals(128, run("migrate", "--data-dir", "d", "--target-version", "3.a"));
        assertEquals(
                "Error: failed to parse target version: strconv.ParseInt: parsing \"a\": invalid"
                        + " syntax\n",
                err());
    }

    @Test
    @Tag("UT-06")
    void defragReclaimsSpaceOfDeletedData() throws IOException {
        Path dataDir = directory.resolve("data");
        assertEquals(0, restore(dataDir));
        byte[] value = new byte[1 << 20];
        new Random(1).nextBytes(value);
        WriteBatch put = new WriteBatch();
        put.put(Keyspaces.META, utf8("garbage"), value);
        WriteBatch delete = new WriteBatch();
        delete.delete(Keyspaces.META, utf8("garbage"));
        for (WriteBatch batch : List.of(put, delete)) {
            try (OfflineState state = openState(dataDir)) {
                state.store().commit(batch, state.store().applied(), Durability.SYNC).join();
            }
        }
        assertTrue(sizeOnDisk(dataDir) > value.length);

        assertEquals(0, run("defrag", "--data-dir", dataDir.toString()));

        assertTrue(sizeOnDisk(dataDir) < value.length);
    }

    private static long sizeOnDisk(Path dataDir) throws IOException {
        try (Stream<Path> files = Files.walk(dataDir.resolve("member/state"))) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        }
    }

    private static OfflineState openState(Path dataDir) throws IOException {
        return OfflineState.open(dataDir, Optional.empty(), Map.of(), Duration.ofSeconds(10));
    }

    @Test
    void commandsThatReadOnlyTheStateWarnIfItMayBeStale() throws IOException {
        Path dataDir = directory.resolve("data");
        assertEquals(0, restore(dataDir));
        assertEquals(0, run("hashkv", dataDir.toString()));
        assertEquals("", err());
        Files.move(dataDir.resolve("member/log"), directory.resolve("wal"));
        assertEquals(0, run("hashkv", dataDir.toString()));
        assertTrue(err().startsWith("Warning: cannot read the Raft log"), err());
        assertEquals(
                0, run("migrate", "--data-dir", dataDir.toString(), "--target-version", "3.7"));
        assertTrue(err().startsWith("Warning: cannot read the Raft log"), err());
    }

    @Test
    @Tag("UT-04")
    void restoreRejectsNonEmptyDataDirectory() {
        Path dataDir = directory.resolve("data");
        assertEquals(0, restore(dataDir));
        assertEquals(1, restore(dataDir));
        assertTrue(
                err().contains(
                                "Error: data-dir \""
                                        + dataDir
                                        + "\" not empty or could not be read\n"),
                err());
    }

    @Test
    void restoreAsksTheDiscoveryPluginForTheMembers() {
        String restore =
                "snapshot restore @/snapshot.db --data-dir @/data --name b --initial-advertise-peer-urls http://b:1 --discovery-plugin static --discovery-setting static.";
        assertEquals(1, runLine(restore + "initial-clutser=a=http://a:1,b=http://b:1"));
        assertTrue(err().contains("did you mean \"initial-cluster\""), err());
        assertFalse(Files.exists(directory.resolve("data")));

        assertEquals(0, runLine(restore + "initial-cluster=a=http://a:1,b=http://b:1"), this::err);
        for (String url : List.of("http://a:1", "http://b:1")) {
            assertTrue(err().contains("\"added-peer-peer-urls\": [\"" + url + "\"]}"), err());
        }
    }

    @Test
    @Tag("UT-04")
    void restoreValidatesClusterFlagsBeforeOpeningFile() {
        Path dataDir = directory.resolve("data");
        assertEquals(
                1,
                run(
                        "snapshot",
                        "restore",
                        "nofile",
                        "--data-dir",
                        dataDir.toString(),
                        "--name",
                        "x"));
        assertEquals(
                "Error: couldn't find local name \"x\" in the initial cluster configuration\n",
                err());
        assertEquals(1, run("snapshot", "restore", "nofile", "--data-dir", dataDir.toString()));
        assertTrue(err().contains("Error: open nofile: no such file or directory\n"), err());
        assertFalse(Files.exists(dataDir));
    }

    @Test
    @Tag("UT-05")
    void bumpRevisionAndMarkCompactedRequireEachOther() {
        String expected = "Error: --mark-compacted required if --revision-bump > 0\n";
        assertEquals(128, run("snapshot", "restore", "f", "--bump-revision", "1"));
        assertEquals(expected, err());
        assertEquals(128, run("snapshot", "restore", "f", "--mark-compacted"));
        assertEquals(expected, err());
    }

    @Test
    @Tag("UT-09")
    void versionAndCompletionNameTheTool() {
        assertEquals(0, run("version"));
        assertEquals("etcdutl version: 3.7.5\nAPI version: 3.7\n", out());
        assertEquals(0, run("completion", "bash"));
        assertTrue(out().contains("__etcdutl_complete"), out());
    }

    @Test
    @Tag("UT-10")
    void backupIncludesV3KeysByDefault() {
        Path dataDir = directory.resolve("data");
        Path backupDir = directory.resolve("backup");
        assertEquals(0, restore(dataDir));
        assertEquals(0, run("hashkv", dataDir.toString()));
        String hash = out();

        assertEquals(0, run("backup", "--data-dir=" + dataDir, "--backup-dir=" + backupDir));

        assertEquals(0, run("hashkv", backupDir.toString()));
        assertEquals(hash, out());
    }

    private int restore(Path dataDir) {
        return run(
                "snapshot",
                "restore",
                snapshot.toString(),
                "--data-dir",
                dataDir.toString(),
                "--initial-cluster",
                "default=" + PEER_URL,
                "--initial-advertise-peer-urls",
                PEER_URL);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "hashkv @/data",
                "defrag --data-dir @/data",
                "rollback --data-dir @/data",
                "migrate --data-dir @/data --v2-keys",
                "migrate --data-dir @/data --into @/new",
                "migrate --data-dir @/data --target-version 3.7",
                "snapshot restore @/snapshot.db --data-dir @/new --plugins-dir @/data/plugins",
                "backup --data-dir @/data --backup-dir @/new --plugins-dir @/data/plugins",
                "backups list file://@ --plugins-dir @/data/plugins"
            })
    void rootIsToldToUseAnotherUsersMemberOrPluginsAsThatUser(String line) throws IOException {
        createMemberOfAnotherUser("file");
        plantLink("data/member/state/backend");
        List<String> before = describeTree(directory);

        assertEquals(1, runLine(line + " --storage-setting=acme.password=secret"));

        String command = " etcdutl " + line.replace("@", directory.toString());
        assertTrue(err().endsWith(command + " --storage-setting=acme.password=VALUE\n"), this::err);
        assertEquals(before, describeTree(directory));
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus"})
    void rootBacksUpAnotherUsersMemberWithoutModifyingIt(String backend) throws IOException {
        Path data = createMemberOfAnotherUser(backend);
        giveAway(Files.createDirectory(directory.resolve("service")));
        List<String> before = describeTree(data);
        assertEquals(0, runLine("hashkv @/snapshot.db"));
        String hash = out();

        for (String line :
                List.of(
                        "backup --data-dir @/data --backup-dir @/service/backup",
                        "snapshot restore @/data/member/snap/db --data-dir @/service/restored")) {
            assertEquals(0, runLine(line), this::err);
            assertEquals(0, runLine("hashkv " + line.substring(line.lastIndexOf('@'))), this::err);
            assertEquals(hash, out());
        }
        assertEquals(before, describeTree(data));

        try (var _ = OfflineState.open(data, Optional.empty(), Map.of(), Duration.ZERO)) {
            assertEquals(1, runLine("backup --data-dir @/data --backup-dir @/service/live"));
            assertTrue(err().contains("is in use by a running member"), this::err);
        }
        assertFalse(Files.exists(directory.resolve("service/live")));
    }

    @ParameterizedTest
    @CsvSource({
        "data/member/state/backend, backup --data-dir @/data --backup-dir @/new",
        "service/member.incomplete, backup --data-dir @/data --backup-dir @/service",
        "service/member.incomplete, snapshot restore @/snapshot.db --data-dir @/service",
        "service/link, snapshot restore @/snapshot.db --data-dir @/service/link/new",
        "service/link, snapshot restore @/snapshot.db --data-dir @/new --wal-dir @/service/link/wal"
    })
    void rootDoesNotFollowAnotherUsersLink(String link, String line) throws IOException {
        createMemberOfAnotherUser("file");
        giveAway(Files.createDirectory(directory.resolve("service")));
        Path outside = plantLink(link);
        List<String> before = describeTree(outside);

        assertEquals(1, runLine(line));

        assertTrue(err().contains("root does not follow the symbolic link"), this::err);
        assertEquals(before, describeTree(outside));
    }

    /** Restores into the user's empty directory, and changes the owner, as scripts for etcd do. */
    private Path createMemberOfAnotherUser(String backend) throws IOException {
        assumeTrue(Files.getAttribute(directory, "unix:uid").equals(0), "requires root");
        Path data = giveAway(Files.createDirectory(directory.resolve("data")));
        String flags = " --storage-log=" + backend + " --storage-state=" + backend;
        assertEquals(
                0, runLine("snapshot restore @/snapshot.db --data-dir @/data" + flags), this::err);
        return giveAway(data);
    }

    /** Links to a new directory of root, and returns that. */
    private Path plantLink(String name) throws IOException {
        Path outside = Files.createDirectory(directory.resolve("outside"));
        Files.createFile(outside.resolve("file"));
        giveAway(Files.createSymbolicLink(directory.resolve(name), outside));
        return outside;
    }

    private static Path giveAway(Path tree) throws IOException {
        try (Stream<Path> paths = Files.walk(tree)) {
            for (Path path : paths.toList()) {
                Files.setAttribute(path, "unix:uid", 65534, LinkOption.NOFOLLOW_LINKS);
            }
        }
        return tree;
    }

    private static List<String> describeTree(Path tree) throws IOException {
        List<String> files = new ArrayList<>();
        try (Stream<Path> paths = Files.walk(tree)) {
            for (Path path : paths.sorted().toList()) {
                files.add(path + " " + Files.readAttributes(path, "unix:uid,size,ctime"));
            }
        }
        return files;
    }

    /** Runs a command line in which an at sign stands for the temporary directory. */
    private int runLine(String line) {
        return run(
                Stream.of(line.split(" "))
                        .map(word -> word.replace("@", directory.toString()))
                        .toArray(String[]::new));
    }

    private int run(String... args) {
        out.reset();
        err.reset();
        Terminal terminal = new Terminal(new ByteArrayInputStream(new byte[0]), out, err);
        return new Etcdutl(terminal, Map.of(), Installation.NONE).run(List.of(args));
    }

    private String out() {
        return out.toString(StandardCharsets.UTF_8);
    }

    private String err() {
        return err.toString(StandardCharsets.UTF_8);
    }

    private static byte[] revisionKey(long mainRevision) {
        return ByteBuffer.allocate(17).putLong(mainRevision).put((byte) '_').putLong(0).array();
    }

    /** Returns a serialized {@code mvccpb.KeyValue} with the value {@code v}. */
    private static byte[] keyValue(String key, int createRevision, int modRevision, int version) {
        return new byte[] {
            0x0a,
            1,
            (byte) key.charAt(0),
            0x10,
            (byte) createRevision,
            0x18,
            (byte) modRevision,
            0x20,
            (byte) version,
            0x2a,
            1,
            'v'
        };
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
