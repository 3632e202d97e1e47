package io.quorate.e2e.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Tests the {@code encryption} storage decorator, installed as a plugin. */
@Tag("ci")
final class EncryptionIT {
    private static final Path BASE = Path.of(System.getProperty("quorate.base", ""));
    private static final String ENCRYPT = "--storage-decorator=encryption";
    private static final String KEY = "secret-v3-key";
    private static final String VALUE = "secret-v3-value";

    private static final String[] COUNT_KEYS = {
        "get", KEY, "--prefix", "--count-only", "--consistency=s", "-w=fields"
    };

    // The commands of docs/operations/encryption.md.
    private static final String CREATE_KEY =
            "(umask 077; head -c 32 /dev/urandom | base64 >\"$KEYS\")";
    private static final String ADD_KEY =
            "sed -i \"1i $(head -c 32 /dev/urandom | base64)\" \"$KEYS\"";
    private static final String PRIMARY_ID =
            "head -n 1 \"$KEYS\" | base64 -d | sha256sum | cut -c 1-16";
    private static final String RETIRE_KEYS = "sed -i '2,$d' \"$KEYS\"";

    @TempDir static Path plugins;
    @RegisterExtension final Members members = Members.perTest();
    private Path keyFile;
    private Path tempDir;

    @BeforeAll
    static void installPlugin() {
        Path plugin = BASE.resolve("backends/encryption/target/plugin/encryption");
        String output =
                run(Binaries.quorate(), "plugins", pluginsFlag(), "install", plugin.toString());
        assertTrue(output.startsWith("installed encryption "), output);
    }

    @BeforeEach
    void createKey() throws IOException {
        keyFile = members.newDirectory("keys").resolve("keys");
        tempDir = members.newDirectory("temp");
        runDocumented(CREATE_KEY);
    }

    /** Member {@code plain} shows that the search finds every secret if it is not encrypted. */
    @Test
    void clusterSurvivesKillsAndLeavesNoPlaintext() throws IOException {
        Cluster cluster = new Cluster(members, Binaries.quorate());
        for (String name : List.of("plain", "file", "xodus")) {
            cluster.withMember(
                    name, "--snapshot-count=1", "--snapshot-catchup-entries=1", "--enable-v2");
            if (name.equals("plain")) continue;
            configure(cluster.member(name))
                    .addFlags(ENCRYPT, "--storage-log=" + name, "--storage-state=" + name);
        }
        Member plain = cluster.start().member("plain");
        cluster.put(KEY, VALUE);
        String lease = etcdctl(plain, "lease", "grant", "600").split(" ")[1];
        etcdctl(plain, "put", "leased", "value", "--lease=" + lease);
        etcdctl(plain, "user", "add", "secret-user:password");
        etcdctl(plain, "role", "add", "secret-role");
        etcdctl(plain, "role", "grant-permission", "secret-role", "read", "secret-range");
        etcdctlV2(plain, "set", "/secret-v2-key", "secret-v2-value");
        Set<String> secrets =
                Set.of(
                        KEY,
                        VALUE,
                        "secret-user",
                        "secret-role",
                        "secret-range",
                        "secret-v2-key",
                        "secret-v2-value",
                        new String(HexFormat.of().parseHex(lease), ISO_8859_1));

        for (Member member : List.of(cluster.member("file"), cluster.member("xodus"))) {
            member.kill();
            assertEquals(Set.of(), find(secrets, member.dataDir()));
            for (int i = 0; i < 45; i++) cluster.putAt(plain, "key" + i, VALUE);
            member.removeFlags(ENCRYPT).start();
            member.awaitLog("received database snapshot");
            assertEquals(VALUE, cluster.get(member, "key44"));
            member.kill();
            member.start();
            assertEquals(VALUE, cluster.get(member, KEY));
            assertEquals("secret-v2-value", etcdctlV2(member, "get", "/secret-v2-key"));
            assertEquals("secret-user", etcdctl(member, "user", "list"));
        }
        cluster.awaitSameHash();
        Path snapshot = members.newDirectory("backup").resolve("snapshot.db");
        etcdctl(cluster.member("xodus"), "snapshot", "save", snapshot.toString());
        run(Binaries.etcdutl37(), "snapshot", "status", snapshot.toString());
        for (String name : List.of("plain", "file", "xodus")) {
            Member member = cluster.member(name);
            member.kill();
            assertEquals(
                    member == plain ? secrets : Set.of(), find(secrets, member.dataDir()), name);
        }
        assertEquals(Set.of(), find(secrets, tempDir));
    }

    @Test
    void indexCheckpointIsEncryptedSentToNewMembersAndRebuiltIfCorrupt() throws IOException {
        String[] flags = {"--snapshot-count=1", "--snapshot-catchup-entries=1"};
        Cluster cluster = new Cluster(members, Binaries.quorate()).withMember("a", flags).start();
        Member plain = cluster.member("a");
        // Each of these keys counts as 257 changes.
        try (var client = new EtcdClient(plain)) {
            for (int i = 0; i < 800; i++) {
                ByteString key = ByteString.copyFromUtf8(KEY + i + "k".repeat(64 << 10));
                client.kvBlocking.put(PutRequest.newBuilder().setKey(key).build());
            }
        }
        plain.awaitLog("saved an index checkpoint");
        Member encrypted =
                cluster.addLearner("b", ENCRYPT, pluginsFlag(), keyFlag(), "--storage-state=xodus");
        encrypted.start();
        encrypted.awaitLog("loaded the key index from its checkpoint");
        encrypted.kill();
        Path index = Path.of("member", "index");
        assertEquals(Set.of(KEY), find(Set.of(KEY), plain.dataDir().resolve(index)));
        assertEquals(Set.of(), find(Set.of(KEY), encrypted.dataDir().resolve(index)));

        Files.writeString(encrypted.dataDir().resolve(index).resolve("1.checkpoint"), "corrupt");
        encrypted.start();
        encrypted.awaitLog("cannot load the index checkpoint");
        String count = etcdctl(encrypted, COUNT_KEYS);
        assertTrue(count.contains("\"Count\" : 800"), count);
    }

    @Test
    void memberIsEncryptedRotatedAndDecryptedInPlace() throws IOException {
        Member member = members.start("a", Binaries.quorate());
        etcdctl(member, "put", KEY, VALUE);
        member.kill();
        assertStartFailsWithoutChanges(configure(member), "which is not selected");
        assertServesAndKill(member.addFlags(ENCRYPT));
        assertEncrypted(member.dataDir());
        member.removeFlags(ENCRYPT);

        String oldKey = Files.readString(keyFile);
        String oldId = runDocumented(PRIMARY_ID);
        runDocumented(ADD_KEY);
        String bothKeys = Files.readString(keyFile);
        runDocumented(RETIRE_KEYS);
        assertStartFailsWithoutChanges(member, "it is encrypted with key " + oldId);
        Files.delete(keyFile);
        assertStartFailsWithoutChanges(member, "cannot read the encryption key file");
        Files.writeString(keyFile, oldKey);
        assertStartFailsWithoutChanges(member.addFlags("--storage-decorator="), "was written with");

        Files.writeString(keyFile, bothKeys);
        assertServesAndKill(member.removeFlags("--storage-decorator"));
        runDocumented(RETIRE_KEYS);
        String newId = runDocumented(PRIMARY_ID);
        assertEquals(Set.of(newId), find(Set.of(oldId, newId), member.dataDir()));
        assertServesAndKill(member.addFlags("--storage-state=xodus", "--force-new-cluster"));
        assertEncrypted(member.dataDir());

        assertServesAndKill(member.removeFlags("--force-new").addFlags("--storage-decorator=none"));
        assertEquals(
                "format=2\nstorage-log=file\nstorage-state=xodus\ntransport=tcp\n",
                Files.readString(member.dataDir().resolve("member/descriptor")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd", "file", "xodus"})
    void conversionDeletesThePlaintextLogButNotFilesOfOthers(String origin) throws IOException {
        Path wal = members.newDirectory("wal");
        Member plain =
                origin.equals("etcd")
                        ? members.start("a", Binaries.etcd37(), "--wal-dir=" + wal)
                        : members.start(
                                "a",
                                Binaries.quorate(),
                                "--wal-dir=" + wal,
                                "--storage-log=" + origin);
        etcdctl(plain, "put", KEY, VALUE);
        plain.stop();
        Files.writeString(wal.resolve("notes.txt"), "not a file of the member");
        Member member =
                members.createIn(
                        plain.directory(), "b", Binaries.quorate(), ENCRYPT, "--wal-dir=" + wal);

        assertServesAndKill(configure(member));

        Set<String> texts = Set.of(KEY, VALUE, "not a file of the member");
        assertEquals(Set.of(), find(texts, wal));
        assertEquals(Set.of("not a file of the member"), find(texts, member.dataDir()));
    }

    @Test
    void offlineCommandsUseTheDecoratorFromTakeoverToRollback() throws IOException {
        Member etcd = members.start("a", Binaries.etcd37());
        etcdctl(etcd, "put", KEY, VALUE);
        String hash = etcdctl(etcd, "endpoint", "hashkv").split(", ")[1];
        etcd.stop();
        Member member =
                configure(members.createIn(etcd.directory(), "b", Binaries.quorate(), ENCRYPT));
        member.start();
        member.stop();
        Path dataDir = member.dataDir();
        assertFalse(Files.exists(dataDir.resolve("member/backup-etcd-1")));
        assertEncrypted(dataDir);

        String dataFlag = "--data-dir=" + dataDir;
        Map<Path, String> before = contents(dataDir);
        List<String> withoutKey =
                List.of(Binaries.quorateEtcdutl().toString(), "defrag", dataFlag, pluginsFlag());
        String error = Exec.run(withoutKey, Map.of(), "").stderr();
        assertTrue(error.contains("encryption needs a key"), error);
        assertTrue(before.equals(contents(dataDir)));
        etcdutl("defrag", dataFlag);

        // Each copy is the source of the next.
        Path copies = members.newDirectory("copies");
        etcdutl("backup", dataFlag, "--backup-dir=" + copies.resolve("1"));
        etcdutl(
                "migrate",
                "--data-dir=" + copies.resolve("1"),
                "--into=" + copies.resolve("2"),
                "--storage-log=xodus");
        etcdutl(
                "snapshot",
                "restore",
                copies + "/2/member/snap/db",
                "--data-dir=" + copies.resolve("3"),
                ENCRYPT);
        assertEquals(hash, etcdutl("hashkv", copies.resolve("3").toString()).split(", ")[0]);
        assertEncrypted(copies);

        etcdutl("rollback", dataFlag);
        assertServesAndKill(etcd);
    }

    private Member configure(Member member) {
        return member.addFlags(pluginsFlag(), keyFlag())
                .withEnv("QUORATE_JAVA_OPTS", "-Djava.io.tmpdir=" + tempDir);
    }

    private static String pluginsFlag() {
        return "--plugins-dir=" + plugins;
    }

    private String keyFlag() {
        return "--storage-setting=encryption.key-file=" + keyFile;
    }

    private static void assertServesAndKill(Member member) {
        member.start();
        assertEquals(VALUE, etcdctl(member, "get", KEY, "--print-value-only"));
        member.kill();
    }

    private static void assertStartFailsWithoutChanges(Member member, String message)
            throws IOException {
        Map<Path, String> before = contents(member.dataDir());
        int logStart = member.log().length();
        member.launch();
        assertNotEquals(0, member.awaitExit(), member::diagnostics);
        String error = member.log().substring(logStart).lines().toList().getLast();
        assertTrue(error.contains(message), member::diagnostics);
        assertFalse(error.contains("corrupt"), error);
        assertTrue(before.equals(contents(member.dataDir())), "the directory has changed");
    }

    private void assertEncrypted(Path directory) throws IOException {
        assertEquals(Set.of(), find(Set.of(KEY, VALUE), directory));
        assertEquals(Set.of(), find(Set.of(KEY, VALUE), tempDir));
    }

    /** Returns the strings that occur in any file under a directory. */
    private static Set<String> find(Set<String> strings, Path directory) throws IOException {
        Set<String> found = new TreeSet<>();
        for (String content : contents(directory).values()) {
            strings.stream().filter(content::contains).forEach(found::add);
        }
        return found;
    }

    private static Map<Path, String> contents(Path directory) throws IOException {
        Map<Path, String> contents = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.toList()) {
                contents.put(
                        path, Files.isRegularFile(path) ? Files.readString(path, ISO_8859_1) : "");
            }
        }
        return contents;
    }

    private String runDocumented(String command) throws IOException {
        assertTrue(
                Files.readString(BASE.resolve("docs/operations/encryption.md")).contains(command),
                command);
        return run(List.of("sh", "-ec", command), Map.of("KEYS", keyFile.toString()));
    }

    private String etcdutl(String... arguments) {
        List<String> command = command(Binaries.quorateEtcdutl(), arguments);
        command.addAll(List.of(pluginsFlag(), keyFlag()));
        return run(command, Map.of());
    }

    private static String etcdctl(Member member, String... arguments) {
        return member.etcdctl(arguments).output().strip();
    }

    private static String etcdctlV2(Member member, String... arguments) {
        List<String> command = command(Binaries.etcdctl34(), arguments);
        String endpoint = "--endpoints=http://127.0.0.1:" + member.clientPort();
        command.addAll(1, List.of(endpoint, "--no-sync", "--timeout=60s", "--total-timeout=60s"));
        return run(command, Map.of("ETCDCTL_API", "2"));
    }

    private static List<String> command(Path executable, String... arguments) {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.addFirst(executable.toString());
        return command;
    }

    private static String run(Path executable, String... arguments) {
        return run(command(executable, arguments), Map.of());
    }

    private static String run(List<String> command, Map<String, String> environment) {
        return Exec.run(command, environment, "").output().strip();
    }
}
