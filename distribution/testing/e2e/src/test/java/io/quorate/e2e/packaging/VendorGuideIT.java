package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.fault.FullDiskScenario;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Processes;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.e2e.kv.StorageComparison;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the numbered steps of {@code docs/extending/storage-plugin.md}: builds the example plugin
 * outside the reactor, runs the TCK, installs the plugin, kills and restarts a member on it,
 * migrates its data, and packs a tarball. Members from that tarball must then respond as on the
 * {@code file} backend and survive a full disk.
 *
 * <p>It uses only the staged release. It runs one class of the TCK; {@code -Dvendor.tck=*} runs all
 * of them.
 */
@Tag("nightly")
class VendorGuideIT {
    static final Pattern SHELL_BLOCK =
            Pattern.compile("^```sh\\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);
    private static final String TCK_TESTS = System.getProperty("vendor.tck", "RocksReopenTest");
    private static final long TIMEOUT_SECONDS = Long.getLong("vendor.seconds", 1800);

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("T32")
    @Timeout(900)
    void guideCommandsBuildAndRunVendorDistribution() throws Exception {
        Path directory = members.newDirectory("vendor");
        Release release = Release.staged();
        String output = runScript(guideScript(release), directory, environment(release, directory));
        assertTrue(
                Pattern.compile(
                                "^rocks\\s+storage"
                                        + " \\(log, state\\)\\s+1\\.0\\.0\\s.*/server/plugins/rocks/",
                                Pattern.MULTILINE)
                        .matcher(output)
                        .find(),
                output);
        assertTrue(output.contains("greeting\nstored in RocksDB\n"), output);
        assertTrue(output.contains("holds data of plugin \\\"rocks\\\""), output);
        List<String> hashes = output.lines().filter(line -> line.matches("[0-9]+, 2, -1")).toList();
        assertEquals(2, hashes.size(), output);
        assertEquals(hashes.getFirst(), hashes.getLast());
        assertTrue(output.contains("unpacked/plugins/rocks/"), output);
        assertFalse(output.contains("WARNING: A restricted method"), output);
        Path project = directory.resolve("rocks-plugin");
        if (TCK_TESTS.equals("*")) {
            assertEquals(tckTestClasses(project), reportedTestClasses(project));
        }
        assertVendorBranding(project, output);
        Path executable = project.resolve("unpacked/bin/etcd");
        assertBehavesLikeFileBackend(executable);
        boolean scenarioRan = FullDiskScenario.runScenario(members, executable, "rocks", "rocks");
        Assumptions.assumeTrue(
                scenarioRan, "the full-disk scenario was skipped: mounting is not allowed");
    }

    private static void assertVendorBranding(Path project, String output) {
        assertTrue(
                output.contains(
                        "\nProduct: Acme Store 1.0.0\nSupport: Acme <support@acme.example>\n"),
                output);
        assertFalse(output.contains("unpacked/lib/quorate-backends-xodus"), output);
        ReleaseArtifacts.sh(
                project,
                """
                grep rocks default.etcd/member/state/STAMP
                cmp NOTICE-rocksdb.txt unpacked/licenses/NOTICE-rocksdb.txt
                grep "build -t acme-store:3.7.[0-9]*-acme-store.1.0.0 " unpacked/Dockerfile
                grep rocksdbjni unpacked/licenses/README.md
                grep -q rocksdbjni dist/acme-store-1.0.0.tar.gz.cdx.json
                """);
    }

    /**
     * The TCK cannot intercept the example's native file access, so whole members are compared
     * instead.
     */
    private void assertBehavesLikeFileBackend(Path executable) {
        StorageComparison comparison = new StorageComparison();
        for (String backend : List.of("file", "rocks")) {
            Member member =
                    members.start(
                            backend,
                            executable,
                            "--storage-log=" + backend,
                            "--storage-state=" + backend,
                            "--snapshot-count=5",
                            "--snapshot-catchup-entries=20");
            comparison.compare(backend, member, true);
            member.kill();
        }
    }

    /** Returns the names of the example's test classes, which extend the TCK classes. */
    private static Set<String> tckTestClasses(Path project) throws IOException {
        return fileNamesWithoutAffixes(
                project.resolve("src/test/java/com/example/rocks"), "", ".java");
    }

    private static Set<String> reportedTestClasses(Path project) throws IOException {
        return fileNamesWithoutAffixes(
                project.resolve("target/surefire-reports"), "TEST-com.example.rocks.", ".xml");
    }

    private static Set<String> fileNamesWithoutAffixes(Path directory, String prefix, String suffix)
            throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith(prefix) && name.endsWith(suffix))
                    .map(name -> name.substring(prefix.length(), name.length() - suffix.length()))
                    .collect(Collectors.toCollection(TreeSet::new));
        }
    }

    private static String guideScript(Release release) throws IOException {
        String guide = release.guide("extending/storage-plugin.md");
        return "set -eu\n"
                + "trap '[ -z \"${member-}\" ] || kill -9 $member 2>/dev/null || true' EXIT\n"
                + SHELL_BLOCK
                        .matcher(guide)
                        .results()
                        .map((MatchResult block) -> block.group(1))
                        .collect(Collectors.joining("\n"));
    }

    private static Map<String, String> environment(Release release, Path directory)
            throws IOException {
        String clientUrl = "http://127.0.0.1:" + Member.freePort();
        String peerUrl = "http://127.0.0.1:" + Member.freePort();
        Map<String, String> environment = release.environment(directory);
        environment.remove("JAVA_TOOL_OPTIONS");
        environment.merge("MAVEN_OPTS", " -Dtest=" + TCK_TESTS, String::concat);
        environment.put("ETCD_LISTEN_CLIENT_URLS", clientUrl);
        environment.put("ETCD_ADVERTISE_CLIENT_URLS", clientUrl);
        environment.put("ETCD_LISTEN_PEER_URLS", peerUrl);
        environment.put("ETCD_INITIAL_ADVERTISE_PEER_URLS", peerUrl);
        environment.put("ETCD_INITIAL_CLUSTER", "default=" + peerUrl);
        environment.put("ETCDCTL_ENDPOINTS", clientUrl);
        return environment;
    }

    static String runScript(String script, Path directory, Map<String, String> environment)
            throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", script);
        builder.environment().keySet().removeIf(key -> key.startsWith("ETCD"));
        builder.environment().putAll(environment);
        Process process =
                builder.directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        boolean exited = process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (!exited) Processes.kill(process);
        String text = Files.readString(output);
        assertTrue(exited, "still running after " + TIMEOUT_SECONDS + " s:\n" + text);
        assertEquals(0, process.exitValue(), text);
        return text;
    }
}
