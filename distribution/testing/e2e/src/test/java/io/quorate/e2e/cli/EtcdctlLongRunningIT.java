package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.EtcdctlRunner;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Processes;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tests the etcdctl commands that session scripts cannot cover because they run until interrupted
 * or need several members, much data or a minute. etcdctl 3.7 and Quorate's etcdctl each run
 * against their own Quorate server and must print the same.
 */
@Tag("ci")
final class EtcdctlLongRunningIT {
    private static final long TIMEOUT_SECONDS = 60;

    @RegisterExtension final Members members = Members.perTest();

    private static List<Path> etcdctlBinaries() {
        return List.of(Binaries.etcdctl37(), Binaries.quorateEtcdctl());
    }

    private static Exec.Result etcdctl(Path etcdctlBinary, Member member, String... args) {
        return Exec.run(command(etcdctlBinary, member, args), Map.of(), "");
    }

    private static List<String> command(Path etcdctlBinary, Member member, String... args) {
        List<String> command = new ArrayList<>();
        command.addAll(List.of(etcdctlBinary.toString(), "--endpoints=" + member.endpoint()));
        command.addAll(List.of("--command-timeout=60s", "--dial-timeout=60s"));
        command.addAll(List.of(args));
        return command;
    }

    private static String format(Exec.Result result) {
        return "exit %d%n%s--- stderr%n%s"
                .formatted(result.exitCode(), result.stdout(), result.stderr());
    }

    /** Asserts that both etcdctl binaries printed the same output. */
    private static void assertSameOutput(List<String> outputs) {
        assertEquals(outputs.getFirst(), outputs.getLast());
    }

    @Test
    @Tag("SE-42")
    @Tag("CT-02")
    void messageAboveClientLimitIsRejectedLocally() {
        Member member = members.start("quorate", Binaries.quorate(), "--max-request-bytes=4194304");
        String value = "x".repeat(3 << 20);
        List<String> outputs = new ArrayList<>();
        for (Path etcdctlBinary : etcdctlBinaries()) {
            Exec.Result rejected =
                    Exec.run(command(etcdctlBinary, member, "put", "k"), Map.of(), value);
            assertTrue(rejected.stderr().contains("larger than max"), rejected::stderr);
            String[] raisedLimitArgs = {"--max-request-bytes=4194304", "put", "k"};
            Exec.Result acceptedResult =
                    Exec.run(command(etcdctlBinary, member, raisedLimitArgs), Map.of(), value);
            assertEquals(0, acceptedResult.exitCode(), acceptedResult::stderr);
            outputs.add(maskSizes(format(rejected)) + format(acceptedResult));
        }
        assertSameOutput(outputs);
        Exec.Result tooLarge =
                etcdctl(Binaries.quorateEtcdctl(), member, "--max-recv-bytes=1024", "get", "k");
        assertTrue(tooLarge.stderr().contains("ResourceExhausted"), tooLarge::stderr);
    }

    /** Masks the reported message size, which differs between gRPC implementations. */
    private static String maskSizes(String text) {
        return text.replaceAll("\\(\\d+ vs", "(N vs").replaceAll("(?m)^\\{\"level\".*\\R", "");
    }

    @Test
    @Tag("CT-51")
    @Tag("SD-30")
    @Tag("nightly")
    void electHandsOverLeadershipOnInterrupt() throws Exception {
        List<String> outputs = new ArrayList<>();
        for (Path etcdctlBinary : etcdctlBinaries()) {
            Member member = members.start("quorate", Binaries.quorate());
            try (EtcdctlProcess firstCandidate =
                    start(etcdctlBinary, member, "elect", "race", "one")) {
                String firstLeaderOutput = firstCandidate.readLines(2);
                try (EtcdctlProcess observer = start(etcdctlBinary, member, "elect", "-l", "race");
                        EtcdctlProcess secondCandidate =
                                start(etcdctlBinary, member, "elect", "race", "two")) {
                    String observerOutput = observer.readLines(2);
                    // Wait until the second candidate is queued before the first resigns.
                    Wait.until(
                            () ->
                                    etcdctl(
                                                            etcdctlBinary,
                                                            member,
                                                            "get",
                                                            "--prefix",
                                                            "race/",
                                                            "--keys-only")
                                                    .stdout()
                                                    .lines()
                                                    .filter(line -> !line.isBlank())
                                                    .count()
                                            == 2,
                            member::diagnostics);
                    firstCandidate.interrupt();
                    String secondLeaderOutput = secondCandidate.readLines(2);
                    outputs.add(
                            maskLeaseIds(
                                    firstLeaderOutput
                                            + observerOutput
                                            + secondLeaderOutput
                                            + observer.readLines(2)));
                }
            }
            outputs.add(outputs.removeLast() + format(etcdctl(etcdctlBinary, member, "elect")));
        }
        assertSameOutput(outputs);
    }

    /** The lock passes from Quorate's etcdctl to etcd's, and back. */
    @Test
    @Tag("CT-50")
    @Tag("SD-29")
    void lockIsHandedOverOnInterrupt() throws Exception {
        Member member = members.start("quorate", Binaries.quorate());
        // With this TTL, only a release can end the wait.
        String[] lock = {"lock", "mutex1", "--ttl=3600"};
        try (EtcdctlProcess first = start(Binaries.quorateEtcdctl(), member, lock)) {
            assertEquals("mutex1/ID\n\n", readLockKey(first));
            try (EtcdctlProcess second = start(Binaries.etcdctl37(), member, lock)) {
                handOver(member, first, second);
                try (EtcdctlProcess third = start(Binaries.quorateEtcdctl(), member, lock)) {
                    handOver(member, second, third);
                }
            }
        }
    }

    @Test
    void commandIsTerminatedWhenItsLockIsLost() throws Exception {
        Member member = members.start("quorate", Binaries.quorate());
        String script = "echo $ETCD_LOCK_KEY; sleep 3600; echo finished";
        try (EtcdctlProcess holder =
                start(Binaries.quorateEtcdctl(), member, "lock", "m", "--", "sh", "-c", script)) {
            String lease = holder.readLines(1).strip().substring("m/".length());
            etcdctl(Binaries.etcdctl37(), member, "lease", "revoke", lease).output();

            // The output ends only when the shell and its child have both exited.
            assertNull(holder.out.readLine());
        }
    }

    @Test
    @Tag("nightly")
    void mirrorFromARevisionKeepsThePrefix() {
        Path etcdctl = Binaries.quorateEtcdctl();
        Member source = members.start("source", Binaries.quorate());
        Member target = members.start("target", Binaries.quorate());
        etcdctl(etcdctl, source, "put", "a/1", "value");
        try (EtcdctlProcess mirror =
                start(
                        etcdctl,
                        source,
                        "make-mirror",
                        "--prefix=a/",
                        "--rev=2",
                        target.endpoint())) {
            awaitContents(etcdctl, target, "a/1\nvalue\n");
            mirror.interrupt();
        }
    }

    @Test
    void restartedMirrorDeletesOnlyItsOwnLeftovers() {
        Path etcdctl = Binaries.etcdctl37();
        Member source = members.start("source", Binaries.quorate());
        Member target = members.start("target", Binaries.quorate());
        etcdctl(etcdctl, source, "put", "a/copied", "1");
        etcdctl(etcdctl, target, "put", "a/foreign", "1");
        String[] args = {"make-mirror", "--prefix=a/", target.endpoint()};
        try (var _ = start(Binaries.quorateEtcdctl(), source, args)) {
            awaitContents(etcdctl, target, "a/copied\n1\na/foreign\n1\n");
            for (String key : List.of("a/taken", "a/watched", "a/x", "a/y")) {
                etcdctl(etcdctl, source, "put", key, "1");
            }
            Exec.run(
                    command(etcdctl, source, "txn"),
                    Map.of(),
                    "\ndel a/x --from-key\nput a/x 2\n\n\n");
            awaitContents(
                    etcdctl,
                    target,
                    "a/copied\n1\na/foreign\n1\na/taken\n1\na/watched\n1\na/x\n2\n");
        }

        etcdctl(etcdctl, source, "del", "--range", "a/", "a/x");
        etcdctl(etcdctl, source, "put", "other", "1");
        assertEquals(0, etcdctl(etcdctl, source, "compaction", "9").exitCode());
        etcdctl(etcdctl, target, "put", "a/taken", "own");
        try (var _ = start(Binaries.quorateEtcdctl(), source, args)) {
            awaitContents(etcdctl, target, "a/foreign\n1\na/taken\nown\na/x\n2\n");
        }
    }

    private static void handOver(Member member, EtcdctlProcess holder, EtcdctlProcess waiter)
            throws IOException {
        // A contender watches the key of its predecessor.
        Wait.until(
                () ->
                        member.metric("etcd_debugging_mvcc_keys_total") == 2
                                && member.metric("etcd_debugging_mvcc_watcher_total") == 1,
                member::diagnostics);
        assertFalse(waiter.out.ready(), "two clients hold the lock");
        holder.interrupt();
        assertEquals("mutex1/ID\n\n", readLockKey(waiter));
    }

    private static String readLockKey(EtcdctlProcess holder) throws IOException {
        return holder.readLines(2).replaceFirst("/\\p{XDigit}+", "/ID");
    }

    @Test
    @Tag("CT-58")
    @Tag("nightly")
    void downgradeIsEnabledAndCanceled() {
        Member member = members.start("quorate", Binaries.quorate());
        List<String> outputs = new ArrayList<>();
        for (Path etcdctlBinary : etcdctlBinaries()) {
            String output = "";
            for (String line : List.of("downgrade enable 3.6", "downgrade cancel")) {
                Exec.Result result = etcdctl(etcdctlBinary, member, line.split(" "));
                assertEquals(0, result.exitCode(), result::stderr);
                output += result.stdout();
            }
            // The cluster version follows the request asynchronously.
            outputs.add(output.replaceAll("3\\.[67]", "X.Y"));
            Wait.until(
                    () -> member.metric("etcd_cluster_version", "\"3.7\"") == 1,
                    member::diagnostics);
        }
        assertSameOutput(outputs);
    }

    private static String maskLeaseIds(String text) {
        return text.replaceAll("race/[0-9a-f]+", "race/ID");
    }

    @Test
    @Tag("CT-49")
    @Tag("nightly")
    void makeMirrorReplicatesChanges() {
        List<String> outputs = new ArrayList<>();
        for (Path etcdctlBinary : etcdctlBinaries()) {
            Member source = members.start("source", Binaries.quorate());
            Member target = members.start("target", Binaries.quorate());
            for (String key : List.of("a/1", "a/2", "b/1")) {
                etcdctl(etcdctlBinary, source, "put", key, "old");
            }
            String[] args = {
                "make-mirror",
                "--prefix=a/",
                "--dest-prefix=m/",
                "--max-txn-ops=2",
                target.endpoint()
            };
            try (EtcdctlProcess mirror = start(etcdctlBinary, source, args)) {
                awaitContents(etcdctlBinary, target, "m/1\nold\nm/2\nold\n");
                etcdctl(etcdctlBinary, source, "put", "a/3", "new");
                etcdctl(etcdctlBinary, source, "del", "a/1");
                etcdctl(etcdctlBinary, source, "put", "b/2", "not mirrored");
                Exec.run(
                        command(etcdctlBinary, source, "txn"),
                        Map.of(),
                        "\nput a/4 together\nput a/5 together\n\n\n");
                awaitContents(
                        etcdctlBinary,
                        target,
                        "m/2\nold\nm/3\nnew\nm/4\ntogether\nm/5\ntogether\n");
                mirror.interrupt();
            }
            String[] noDestPrefixArgs = {
                "make-mirror", "--prefix=a/", "--no-dest-prefix", target.endpoint()
            };
            try (EtcdctlProcess mirror = start(etcdctlBinary, source, noDestPrefixArgs)) {
                awaitContents(
                        etcdctlBinary,
                        target,
                        "2\nold\n3\nnew\n4\ntogether\n5\ntogether\n"
                                + "m/2\nold\nm/3\nnew\nm/4\ntogether\nm/5\ntogether\n");
                mirror.interrupt();
            }
            outputs.add(
                    format(etcdctl(etcdctlBinary, source, "make-mirror"))
                            + format(
                                    etcdctl(
                                            etcdctlBinary,
                                            source,
                                            "make-mirror",
                                            "--dest-prefix=x",
                                            "--no-dest-prefix",
                                            target.endpoint())));
        }
        assertSameOutput(outputs);
    }

    private static void awaitContents(Path etcdctlBinary, Member member, String expected) {
        Wait.until(
                () ->
                        etcdctl(etcdctlBinary, member, "get", "", "--prefix")
                                .stdout()
                                .equals(expected),
                () ->
                        etcdctl(etcdctlBinary, member, "get", "", "--prefix").stdout()
                                + member.diagnostics());
    }

    @Test
    @Tag("CT-57")
    @Tag("nightly")
    void checkDatascaleReportsMemoryUse() {
        for (Path etcdctlBinary : etcdctlBinaries()) {
            Member member = members.start("quorate", Binaries.quorate());
            Exec.Result report = etcdctl(etcdctlBinary, member, "check", "datascale", "--load=s");
            assertEquals(0, report.exitCode(), report::stderr);
            String expectedPattern =
                    "(?s)Start data scale check for work load \\[10000 key-value pairs, 1024 bytes"
                            + " per key-value, 50 concurrent clients\\]\\.\n.*PASS: Approximate"
                            + " system memory used : -?[\\d.]+ MB\\.\n";
            assertTrue(report.stdout().matches(expectedPattern), report::stdout);
            assertEquals(
                    "",
                    etcdctl(etcdctlBinary, member, "get", "", "--prefix").stdout(),
                    "the check must delete its keys");
            String commandLine = "check datascale --prefix=p/";
            etcdctl(etcdctlBinary, member, "put", "p/1", "in use");
            Exec.Result rejected = etcdctl(etcdctlBinary, member, commandLine.split(" "));
            assertEquals(3, rejected.exitCode(), rejected::stdout);
        }
    }

    /** The one-minute run of {@code check perf} requires {@code -Dcheck.perf=true}. */
    @Test
    @Tag("CT-56")
    @Tag("nightly")
    void checkPerfRejectsNonEmptyPrefixAndReportsResults() {
        List<String> outputs = new ArrayList<>();
        for (Path etcdctlBinary : etcdctlBinaries()) {
            Member member = members.start("quorate", Binaries.quorate());
            etcdctl(etcdctlBinary, member, "put", "/etcdctl-check-perf/1", "in use");
            String rejected = format(etcdctl(etcdctlBinary, member, "check", "perf"));
            rejected += format(etcdctl(etcdctlBinary, member, "check", "perf", "--load=zz"));
            outputs.add(rejected.replaceAll("(?m)^\\{\"level\".*\\R", ""));
            if (!Boolean.getBoolean("check.perf")) continue;
            String[] args = {"check", "perf", "--prefix=/p/", "--auto-compact", "--auto-defrag"};
            Exec.Result report = Exec.run(command(etcdctlBinary, member, args), Map.of(), "");
            for (String line :
                    List.of(
                            "(PASS|FAIL): Throughput",
                            "PASS: Slowest request|Slowest request took too long",
                            "PASS: Stddev|Stddev too high",
                            "Compacting with revision \\d+",
                            "Defragmenting \"")) {
                assertTrue(Pattern.compile(line).matcher(report.stdout()).find(), report::stdout);
            }
        }
        assertSameOutput(outputs);
    }

    @Test
    @Tag("CT-39")
    @Tag("CT-48")
    @Tag("CT-38")
    @Tag("nightly")
    void membershipCommandsTakeHexIds() {
        List<String> outputs = new ArrayList<>();
        for (Path etcdctlBinary : etcdctlBinaries()) {
            Cluster cluster =
                    new Cluster(members, Binaries.quorate())
                            .withMember("a")
                            .withMember("b")
                            .withMember("c")
                            .start();
            Member leader = cluster.awaitLeader();
            Member follower = cluster.anyMemberExcept(leader);
            List<String> results = new ArrayList<>();
            String id = cluster.memberId(follower);
            results.add(format(etcdctl(etcdctlBinary, follower, "move-leader", id)));
            results.add(format(etcdctl(etcdctlBinary, leader, "move-leader", "zz")));
            results.add(format(etcdctl(etcdctlBinary, leader, "move-leader", id)));
            assertEquals(follower, cluster.awaitLeader());
            results.add(format(etcdctl(etcdctlBinary, leader, "member", "promote", id)));
            String url = "--peer-urls=" + follower.peerUrl();
            results.add(format(etcdctl(etcdctlBinary, leader, "member", "update", id, url)));
            Exec.Result addResult =
                    etcdctl(
                            etcdctlBinary,
                            leader,
                            "member",
                            "add",
                            "d",
                            "--learner",
                            "--peer-urls=http://127.0.0.1:1");
            // A member is not considered healthy for the first five seconds after it starts.
            while (addResult.stderr().contains("unhealthy cluster")) {
                addResult =
                        etcdctl(
                                etcdctlBinary,
                                leader,
                                "member",
                                "add",
                                "d",
                                "--learner",
                                "--peer-urls=http://127.0.0.1:1");
            }
            results.add(format(addResult));
            Matcher learnerIdMatcher =
                    Pattern.compile("Member +([0-9a-f]+) added").matcher(addResult.stdout());
            assertTrue(learnerIdMatcher.find(), addResult::stdout);
            results.add(
                    format(
                            etcdctl(
                                    etcdctlBinary,
                                    leader,
                                    "member",
                                    "promote",
                                    learnerIdMatcher.group(1))));
            results.add(
                    format(
                            etcdctl(
                                    etcdctlBinary,
                                    leader,
                                    "member",
                                    "remove",
                                    learnerIdMatcher.group(1))));
            outputs.add(normalize(String.join("", results)));
        }
        assertSameOutput(outputs);
    }

    private static String normalize(String text) {
        return EtcdctlRunner.stripGoClientDetails(text)
                .replaceAll("127\\.0\\.0\\.1:\\d+", "ADDRESS")
                .replaceAll(" *\\b[0-9a-f]{13,16}\\b", " ID")
                .replaceAll("\"(ts|target|caller)\":\"[^\"]*\"", "\"$1\":\"…\"")
                .replaceAll("ETCD_INITIAL_CLUSTER=\"[^\"]*\"", "ETCD_INITIAL_CLUSTER=…");
    }

    private static EtcdctlProcess start(Path etcdctlBinary, Member member, String... args) {
        // A script starts its background jobs with SIGINT ignored. etcd's lock and elect handle it
        // anyway, but its make-mirror does not.
        String sigint = args[0].equals("make-mirror") ? "--default-signal" : "--ignore-signal";
        List<String> commandLine = new ArrayList<>(List.of("env", sigint + "=INT"));
        commandLine.addAll(command(etcdctlBinary, member, args));
        ProcessBuilder builder = new ProcessBuilder(commandLine);
        builder.environment().keySet().removeIf(key -> key.startsWith("ETCD"));
        builder.environment().put("XDG_STATE_HOME", member.directory().toString());
        builder.redirectError(ProcessBuilder.Redirect.DISCARD);
        try {
            return new EtcdctlProcess(builder.start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** An etcdctl process that runs until interrupted. */
    private static final class EtcdctlProcess implements AutoCloseable {
        private final Process process;
        private final BufferedReader out;

        EtcdctlProcess(Process process) {
            this.process = process;
            this.out = process.inputReader(StandardCharsets.ISO_8859_1);
        }

        /** Reads the next lines of standard output. */
        String readLines(int count) throws IOException {
            StringBuilder lines = new StringBuilder();
            for (int i = 0; i < count; i++) lines.append(out.readLine()).append('\n');
            return lines.toString();
        }

        /**
         * Sends SIGINT, on which an election candidate resigns, and waits for the process to exit.
         */
        void interrupt() {
            Exec.run(List.of("kill", "-INT", Long.toString(process.pid())), Map.of(), "");
            try {
                assertTrue(
                        process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS),
                        "etcdctl did not exit after SIGINT");
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public void close() {
            Processes.kill(process);
        }
    }
}
