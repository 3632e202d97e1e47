package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Tests start-up failures of the server. The exit code and message must match etcd's wherever etcd
 * has the same error, and no data may be modified.
 */
@Tag("nightly")
public final class StartupErrorIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("EX-01")
    void unparsableFlagsExitWithCodeTwoAndGoMessages() throws IOException {
        assertBothFail(2, "flag provided but not defined: -no-such-flag", "--no-such-flag");
        assertBothFail(
                2,
                "invalid value \"abc\" for flag -heartbeat-interval: parse error",
                "--heartbeat-interval=abc");
        assertBothFail(2, "flag needs an argument: -snapshot-count", "--snapshot-count");
        assertBothFail(
                2,
                "invalid boolean value \"maybe\" for -pre-vote: parse error",
                "--pre-vote=maybe");
        assertBothFail(
                2,
                "parse \"127.0.0.1:2379\": first path segment in URL cannot contain colon",
                "--listen-client-urls=127.0.0.1:2379");
    }

    @Test
    @Tag("EX-01")
    @Tag("EX-02")
    @Tag("CF-08")
    @Tag("CF-10")
    void invalidValuesExitWithCodeOneAndEtcdMessages() throws IOException {
        assertBothFail(1, "\\\"foo\\\" is not a valid flag", "foo");
        assertBothFail(
                1,
                "expected IP in URL for binding (http://nohost.example:2379)",
                "--listen-client-urls=http://nohost.example:2379");
        assertBothFail(
                1,
                "--election-timeout[1000ms] should be at least as 5 times as"
                        + " --heartbeat-interval[500ms]",
                "--heartbeat-interval=500");
    }

    @Test
    @Tag("EX-04")
    @Tag("EX-05")
    void initialClusterWithoutThisMemberIsRejected() throws IOException {
        assertBothFail(
                1,
                "couldn't find local name \\\"other\\\" in the initial cluster configuration",
                "--name=other");
        assertBothFail(
                1,
                " but missing from --initial-advertise-peer-urls=http://127.0.0.1:1"
                        + " (resolved urls: ",
                "--initial-advertise-peer-urls=http://127.0.0.1:1");
    }

    @Test
    @Tag("CF-01")
    @Tag("CF-07")
    void invalidConfigFilesAreRejected() throws IOException {
        Path directory = members.newDirectory("config");
        Path missingFile = directory.resolve("missing.yml");
        assertBothFail(
                1,
                "open " + missingFile + ": no such file or directory",
                "--config-file=" + missingFile);
        // Only the prefix matches: etcd goes on to name Go types, and Quorate the file and line.
        Path wrongTypeFile =
                Files.writeString(directory.resolve("type.yml"), "heartbeat-interval: no\n");
        assertBothFail(1, "error unmarshaling JSON: ", "--config-file=" + wrongTypeFile);
        Path environmentFile = Files.writeString(directory.resolve("env"), "ETCD_NAME=\"x\"\n");
        assertBothFail(1, "error unmarshaling JSON: ", "--config-file=" + environmentFile);
        Path malformedFile = Files.writeString(directory.resolve("broken.yml"), "name: [\n");
        assertBothFail(
                1, "error converting YAML to JSON: yaml: ", "--config-file=" + malformedFile);
    }

    @Test
    @Tag("EN-02")
    void variableConflictingWithFlagIsRejected() throws IOException {
        String expectedMessage =
                "conflicting environment variable is shadowed by corresponding command-line flag"
                        + " (either unset environment variable or disable flag)";
        for (Path serverBinary : List.of(Binaries.quorate(), Binaries.etcd37())) {
            assertStartFails(
                    serverBinary,
                    1,
                    expectedMessage,
                    Map.of("ETCD_NAME", "x"),
                    List.of("--name=m1"));
        }
    }

    @Test
    void inconsistentFeatureGatesAreRejected() throws IOException {
        assertStartFails(
                Binaries.quorate(),
                1,
                "requires enabling feature gate LeaseCheckpoint",
                Map.of(),
                List.of("--feature-gates=LeaseCheckpointPersist=true"));
    }

    @Test
    @Tag("EX-01")
    @Tag("EX-10")
    void addressInUseFailsStartup() throws IOException {
        try (ServerSocket occupiedSocket =
                new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + occupiedSocket.getLocalPort();
            String expectedMessage = "listen tcp " + address + ": bind: address already in use";
            assertBothFail(
                    1,
                    expectedMessage,
                    "--listen-client-urls=http://" + address,
                    "--advertise-client-urls=http://" + address);
            assertBothFail(1, expectedMessage, "--listen-peer-urls=http://" + address);
        }
    }

    @Test
    @Tag("SE-53")
    void lowFileDescriptorLimitFailsStartup() throws IOException {
        String expectedMessage =
                "file descriptor limit of etcd process is too low; please set higher";
        for (Path serverBinary : List.of(Binaries.etcd37(), Binaries.quorate())) {
            List<String> command = new ArrayList<>();
            command.addAll(List.of("sh", "-c", "ulimit -n 150; exec \"$0\" \"$@\""));
            command.add(serverBinary.toString());
            command.addAll(validFlags(members.newDirectory("rejected")));
            Exec.Result result = Exec.run(command, Map.of(), "");
            assertEquals(1, result.exitCode(), result::stderr);
            assertTrue(result.stderr().contains(expectedMessage), result::stderr);
        }
    }

    @Test
    @Tag("SE-41")
    void largeRequestLimitLogsWarning() {
        String flag = "--max-request-bytes=" + ((10 << 20) + 1);
        for (Path serverBinary : List.of(Binaries.etcd37(), Binaries.quorate())) {
            Member member = members.start("large", serverBinary, flag);
            String expectedMessage = "\"msg\":\"exceeded recommended request limit\",";
            assertTrue(member.log().contains(expectedMessage), member::diagnostics);
        }
    }

    /**
     * As in etcd, the second process logs that it is waiting, and starts when the first one exits.
     */
    @Test
    void secondProcessWaitsForDataDirectoryLock() {
        Member owner = members.start("owner", Binaries.quorate());
        put(owner, "key1");
        Member second =
                members.create("second", Binaries.quorate(), "--data-dir=" + owner.dataDir());
        second.launch();
        awaitLog(second, "is in use by another process, which holds the lock on LOCK");
        put(owner, "key2");
        assertFalse(second.log().contains("ready to serve client requests"), second::diagnostics);
        owner.kill();
        assertEquals(List.of("key1", "key2"), listKeys(second));
        assertEquals(128 + 15, second.stop(), second::diagnostics);
        owner.start();
        assertEquals(List.of("key1", "key2"), listKeys(owner));
    }

    private static void awaitLog(Member member, String expectedMessage) {
        for (int polls = 0; !member.log().contains(expectedMessage); polls++) {
            assertFalse(member.exitsWithin(200, TimeUnit.MILLISECONDS), member::diagnostics);
            assertTrue(
                    polls < 300,
                    () -> "the log does not contain: " + expectedMessage + member.diagnostics());
        }
    }

    @Test
    @Tag("T32")
    void dataOfAnotherPluginIsRejectedUnchanged() throws IOException {
        Member member = members.start("file", Binaries.quorate());
        put(member, "key1");
        member.stop();
        Map<String, Long> before = checksums(member.dataDir());
        assertFalse(before.isEmpty());
        assertStartFails(
                Binaries.quorate(),
                1,
                "memory",
                Map.of(),
                List.of(
                        "--data-dir=" + member.dataDir(),
                        "--storage-log=memory",
                        "--storage-state=memory"));
        assertEquals(before, checksums(member.dataDir()));
        member.start();
        assertEquals(List.of("key1"), listKeys(member));
    }

    @Test
    void etcd34DataDirectoryIsRejectedUnchanged() throws IOException {
        Member etcd = members.start("etcd", Binaries.etcd34());
        put(etcd, "key1");
        etcd.stop();
        Map<String, Long> before = checksums(etcd.dataDir());
        assertStartFails(
                Binaries.quorate(),
                1,
                "was written by etcd 3.4 or earlier",
                Map.of(),
                List.of("--data-dir=" + etcd.dataDir()));
        assertEquals(before, checksums(etcd.dataDir()));
        etcd.start();
        assertEquals(List.of("key1"), listKeys(etcd));
    }

    @Test
    void failedStartLeavesDataIntact() throws IOException {
        Member member = members.start("member", Binaries.quorate());
        put(member, "a");
        put(member, "b");
        member.kill();
        Map<String, Long> before = checksums(member.dataDir());
        String dataDirFlag = "--data-dir=" + member.dataDir();
        assertStartFails(
                Binaries.quorate(),
                2,
                "not defined: -nonsense",
                Map.of(),
                List.of(dataDirFlag, "--nonsense"));
        assertStartFails(
                Binaries.quorate(),
                1,
                "requires enabling feature gate LeaseCheckpoint",
                Map.of(),
                List.of(dataDirFlag, "--feature-gates=LeaseCheckpointPersist=true"));
        assertEquals(before, checksums(member.dataDir()));
        member.start();
        assertEquals(List.of("a", "b"), listKeys(member));
    }

    @Test
    @Tag("T32")
    void pluginErrorIsOneLineThatNamesTheJar() throws IOException {
        Path pluginsDirectory = members.newDirectory("plugins");
        Path jar = buildPluginWithMissingNativeLibrary(pluginsDirectory.resolve("acme"));
        String pluginsDirFlag = "--plugins-dir=" + pluginsDirectory;
        String line = lastLogLineOfFailedStart(pluginsDirFlag, "--storage-state=acme");
        assertTrue(line.startsWith("{\"level\":\"fatal\""), line);
        assertTrue(line.contains("\"msg\":\"failed to start\""), line);
        assertTrue(line.contains(jar + ") cannot open the state store in "), line);
        assertTrue(line.contains("UnsatisfiedLinkError: no acme-native in"), line);
        assertFalse(line.contains("stacktrace"), line);
        line = lastLogLineOfFailedStart(pluginsDirFlag, "--storage-state=acm");
        assertTrue(line.contains("did you mean \\\"acme\\\"? Found: "), line);
        line =
                lastLogLineOfFailedStart(
                        pluginsDirFlag, "--storage-setting=file.state.cache-byte=1MiB");
        assertTrue(line.contains("(did you mean \\\"cache-bytes\\\"?); valid settings: "), line);
        Files.createDirectories(pluginsDirectory.resolve("duplicate"));
        Files.copy(jar, pluginsDirectory.resolve("duplicate/duplicate.jar"));
        line = lastLogLineOfFailedStart(pluginsDirFlag);
        assertTrue(line.contains("two storage plugins are named \\\"acme\\\": " + jar), line);
    }

    /**
     * Asserts that the server exits with code 1 and no stack trace, and returns its last log line.
     */
    private String lastLogLineOfFailedStart(String... flags) throws IOException {
        List<String> command = new ArrayList<>(List.of(Binaries.quorate().toString()));
        command.addAll(validFlags(members.newDirectory("rejected")));
        command.addAll(List.of(flags));
        Exec.Result result = Exec.run(command, Map.of(), "");
        assertEquals(1, result.exitCode(), result::stderr);
        assertFalse(result.stderr().contains("\n\tat "), result::stderr);
        return result.stderr().lines().reduce("", (before, line) -> line);
    }

    /** Builds a plugin against the server's own jars, as a vendor would. */
    public static Path buildPluginWithMissingNativeLibrary(Path directory) throws IOException {
        Path sources = Files.createDirectories(directory.resolveSibling(".build"));
        Path module =
                Files.writeString(
                        sources.resolve("module-info.java"),
                        """
                        module com.acme {
                            requires io.quorate.spi.storage;
                            provides io.quorate.spi.storage.StorageProvider with com.acme.Provider;
                        }
                        """);
        Path providerSource =
                Files.writeString(
                        sources.resolve("Provider.java"),
                        """
                        package com.acme;
                        import io.quorate.spi.storage.*;
                        import java.util.Set;
                        public final class Provider implements StorageProvider {
                            public String name() { return "acme"; }
                            public String description() { return "a test"; }
                            public int spiMajor() { return SPI_MAJOR; }
                            public Set<Part> parts() { return Set.of(Part.STATE); }
                            public Capabilities capabilities() { return new Capabilities(1, 1, 1, true, true); }
                            public RaftLog openLog(StorageEnv env) { return null; }
                            public StateStore openState(StorageEnv env) { System.loadLibrary("acme-native"); return null; }
                        }
                        """);
        Path classes = sources.resolve("classes");
        String lib = Binaries.home().resolve("lib").toString();
        runJdkTool(
                "javac",
                "-p",
                lib,
                "-d",
                classes.toString(),
                module.toString(),
                providerSource.toString());
        Path jar = Files.createDirectories(directory).resolve("acme.jar");
        runJdkTool("jar", "--create", "--file", jar.toString(), "-C", classes.toString(), ".");
        return jar;
    }

    public static void runJdkTool(String name, String... arguments) {
        ToolProvider tool = ToolProvider.findFirst(name).orElseThrow();
        assertEquals(0, tool.run(System.out, System.err, arguments));
    }

    /** Asserts that both etcd and Quorate exit with this code and message. */
    private void assertBothFail(int exitCode, String expectedMessage, String... flags)
            throws IOException {
        assertStartFails(Binaries.etcd37(), exitCode, expectedMessage, Map.of(), List.of(flags));
        assertStartFails(Binaries.quorate(), exitCode, expectedMessage, Map.of(), List.of(flags));
    }

    /**
     * Asserts that the server exits with this code and message. The given flags override a valid
     * default configuration. If the server starts successfully, the test times out.
     */
    private void assertStartFails(
            Path serverBinary,
            int exitCode,
            String expectedMessage,
            Map<String, String> environment,
            List<String> flags)
            throws IOException {
        Path directory = members.newDirectory("rejected");
        List<String> command = new ArrayList<>(List.of(serverBinary.toString()));
        boolean usesConfigFile = flags.stream().anyMatch(flag -> flag.startsWith("--config-file"));
        if (!usesConfigFile) command.addAll(validFlags(directory));
        command.addAll(flags);
        Exec.Result result = Exec.run(command, environment, "");
        String output = result.stdout() + result.stderr();
        assertEquals(exitCode, result.exitCode(), () -> command + "\n" + output);
        assertTrue(
                result.stderr().contains(expectedMessage),
                () ->
                        command
                                + " was expected to print\n"
                                + expectedMessage
                                + "\nbut printed\n"
                                + output);
        if (serverBinary.equals(Binaries.quorate())) {
            assertEquals(Map.of(), checksums(directory), "a failed start must not create files");
        }
    }

    private static List<String> validFlags(Path directory) {
        String clientUrl = "http://127.0.0.1:" + Member.freePort();
        String peerUrl = "http://127.0.0.1:" + Member.freePort();
        return List.of(
                "--name=m1",
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + clientUrl,
                "--advertise-client-urls=" + clientUrl,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=m1=" + peerUrl);
    }

    private static void put(Member member, String key) {
        try (EtcdClient client = new EtcdClient(member)) {
            client.kvBlocking
                    .withDeadlineAfter(60, TimeUnit.SECONDS)
                    .withWaitForReady()
                    .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
        }
    }

    private static List<String> listKeys(Member member) {
        ByteString nul = ByteString.copyFrom(new byte[] {0});
        try (EtcdClient client = new EtcdClient(member)) {
            return client
                    .kvBlocking
                    .withDeadlineAfter(60, TimeUnit.SECONDS)
                    .withWaitForReady()
                    .range(RangeRequest.newBuilder().setKey(nul).setRangeEnd(nul).build())
                    .getKvsList()
                    .stream()
                    .map(kv -> kv.getKey().toStringUtf8())
                    .toList();
        }
    }

    /** Returns the checksum of every file under a directory. */
    private static Map<String, Long> checksums(Path directory) throws IOException {
        Map<String, Long> files = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.filter(Files::isRegularFile).toList()) {
                CRC32C checksum = new CRC32C();
                checksum.update(Files.readAllBytes(path));
                files.put(directory.relativize(path).toString(), checksum.getValue());
            }
        }
        return files;
    }
}
