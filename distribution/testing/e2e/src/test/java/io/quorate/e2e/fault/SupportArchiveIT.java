package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.SupportArchives;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/** Breaks clusters in different ways, and reads the cause from the support archive alone. */
class SupportArchiveIT {
    private static final String CANARY = "c4nary";
    private static final String ROOT = "--user=root:" + CANARY + "-password";

    @RegisterExtension final Members members = Members.perTest();

    private Exec.Result run(Path file, String... flags) {
        List<Object> command =
                new ArrayList<>(List.of(Binaries.quorateEtcdctl(), "support-archive", file));
        command.addAll(List.of(flags));
        return Exec.run(command.toArray());
    }

    private SequencedMap<String, String> archive(String... flags) throws IOException {
        Path file = members.newDirectory("archive").resolve("support.zip");
        Exec.Result result = run(file, flags);
        assertEquals(0, result.exitCode(), result::output);
        SequencedMap<String, String> entries = SupportArchives.read(file);
        assertEquals("summary.txt", entries.firstEntry().getKey());
        assertTrue(result.stdout().startsWith(entries.firstEntry().getValue()), result::stdout);
        entries.forEach((name, text) -> assertFalse(text.contains(CANARY), name + ": " + text));
        return entries;
    }

    private static String endpoint(Member member) {
        return "--endpoints=" + member.endpoint();
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) assertTrue(text.contains(part), () -> part + " in " + text);
    }

    @Test
    @Tag("ci")
    void needsRootButNoQuorumAndHasNoSecrets() throws Exception {
        String[] flags = {
            "--enable-console=false",
            "--bcrypt-cost=4",
            "--root-password=" + CANARY + "-password",
            "--initial-cluster-token=" + CANARY,
            "--storage-setting=file.state.cache-bytes=2MiB",
            // Every request is logged with its key.
            "--warning-apply-duration=1ns",
            "--warning-unary-request-duration=1ns"
        };
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withMember("a", flags)
                        .withMember("b", flags)
                        .start();
        Member a = cluster.member("a");
        Member b = cluster.member("b");
        assertEquals(0, a.etcdctl(ROOT, "put", CANARY + "-key", CANARY + "-value").exitCode());
        assertEquals(0, a.etcdctl(ROOT, "user", "add", "plain:secret").exitCode());
        a.etcdctl("--user=" + CANARY + "-name:" + CANARY, "get", "k")
                .assertFails("authentication failed");
        assertContains(a.log(), CANARY + "-key", CANARY + "-name");

        Path refused = members.newDirectory("refused").resolve("support.zip");
        run(refused, endpoint(a)).assertFails("user name is empty");
        run(refused, endpoint(a), "--user=root:wrong").assertFails("authentication failed");
        run(refused, endpoint(a), "--user=plain:secret").assertFails("permission denied");
        String forged = "/members/support?from=" + memberId(a) + "&ticket=" + "0".repeat(32);
        assertContains(
                Exec.run("curl", "-s", "--noproxy", "*", b.peerUrl() + forged).stdout(),
                "has not confirmed");
        assertFalse(Files.exists(refused));

        Map<String, String> entries = archive(endpoint(a), ROOT);
        assertContains(
                entries.get("members/b/settings.txt"),
                "file.state.cache-bytes=2MiB",
                "--root-password=***");
        assertContains(entries.get("members/b/threads.txt"), "\tat ");
        assertContains(entries.get("members/b/metrics.txt"), "quorate_build_info");
        assertContains(
                entries.get("members/a/log.jsonl"),
                "invalid authentication was requested",
                "\"response type\":\"/etcdserverpb.KV/Put\"");

        b.kill();
        entries = archive("--endpoints=" + b.endpoint() + "," + a.endpoint(), ROOT);
        assertContains(
                entries.get("summary.txt"), "Member b is unreachable", "b: This member is down");

        Path killed = Files.writeString(b.directory().resolve("killed.log"), b.log());
        entries = archive("--data-dir=" + b.dataDir(), "--log-file=" + killed);
        assertContains(entries.get("summary.txt"), "- b: ", "without an error");

        Files.writeString(b.dataDir().resolve("member/state/STAMP"), "damaged");
        b.launch();
        b.awaitExit();
        Path log = Files.writeString(b.directory().resolve("copy.log"), b.log());
        entries = archive("--data-dir=" + b.dataDir(), "--log-file=" + log);
        assertContains(entries.get("summary.txt"), "failed to start", "STAMP is corrupt");
    }

    private static String memberId(Member member) {
        return member.etcdctl(ROOT, "endpoint", "status").stdout().split(", ")[1];
    }

    private String summaryOf(Member member, String... flags) throws IOException {
        List<String> all = new ArrayList<>(List.of(flags));
        all.add(endpoint(member));
        return archive(all.toArray(String[]::new)).get("summary.txt");
    }

    @Test
    @Tag("nightly")
    void namesASlowDisk() throws Exception {
        Member member = members.create("slow", Binaries.quorate());
        new DiskFaults(members).intercept(member);
        member.start();
        Files.createFile(member.directory().resolve("slow"));
        for (int i = 0; i < 20; i++) assertEquals(0, member.etcdctl("put", "k", "v").exitCode());
        assertContains(summaryOf(member), "disk is slow");
    }

    @Test
    @Tag("nightly")
    void namesALackOfCpuTimeAndNotTheDisk() throws Exception {
        Member member =
                members.create("starved", Binaries.quorate()).withLauncher("taskset", "-c", "0");
        member.start();
        List<Process> competitors = new ArrayList<>();
        try {
            for (int i = 0; i < 8; i++) {
                competitors.add(
                        new ProcessBuilder("taskset", "-c", "0", "sh", "-c", "while :; do :; done")
                                .start());
            }
            String summary = summaryOf(member);
            assertContains(summary, "too little CPU time");
            assertFalse(summary.contains("disk"), summary);
        } finally {
            competitors.forEach(Process::destroyForcibly);
        }
    }

    @Test
    @Tag("nightly")
    void namesAFillingStoreAndThenItsAlarm() throws Exception {
        Member member =
                members.create("full", Binaries.quorate())
                        .addFlags("--quota-backend-bytes=1000000");
        member.start();
        String value = "v".repeat(100_000);
        for (int i = 0; i < 6; i++) assertEquals(0, member.etcdctl("put", "k", value).exitCode());
        assertContains(summaryOf(member), "has never been compacted");
        Wait.until(() -> member.etcdctl("put", "k", value).exitCode() != 0);
        assertContains(summaryOf(member), "NOSPACE alarm");
    }

    @Test
    @Tag("nightly")
    void namesMixedVersionsAndAnExpiredCertificate() throws Exception {
        var certificates = new Certificates(members.newDirectory("pki"));
        certificates.issueExpired("old");
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withMember(
                                "a",
                                "--transport=rafthttp",
                                "--listen-metrics-urls=https://127.0.0.1:" + Member.freePort(),
                                "--cert-file=" + certificates.certificate("old"),
                                "--key-file=" + certificates.key("old"))
                        .withMember("b");
        cluster.member("b").withExecutable(Binaries.etcd37());
        cluster.start();
        assertContains(
                summaryOf(cluster.member("a")),
                "different versions",
                "b: This member sent no report",
                "(--cert-file) expired at");
    }
}
