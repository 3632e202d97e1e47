package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs the procedures of {@code automatic-membership.md} that the Helm chart's test does not. The
 * member with the ordinal N has the address 127.0.0.1N.
 */
@Tag("ci")
final class AutomaticMembershipIT {
    @RegisterExtension final Members members = Members.perTest();

    private final int peerPort = Member.freePort();
    private final int metricsPort = Member.freePort();
    private final Cluster client = new Cluster(members, Binaries.quorate());
    private final List<Member> all = new ArrayList<>();

    private Path files;

    @BeforeEach
    void writeFiles() {
        files = members.newDirectory("files");
        write("secret", "a secret that all members share");
        write("desired", "size=3");
    }

    @Test
    void corruptDataIsReplacedOnlyWhileThereIsAQuorum() throws IOException {
        String pattern = "http://127.0.0.1{ordinal}:" + peerPort;
        Member a = automate(create(0), pattern);
        Member b = automate(create(1), pattern);
        Member c = automate(create(2), pattern);
        a.launch();
        b.launch();
        a.awaitLog("waiting for [" + peerUrl(2) + "]");
        assertEquals(200, probe(a, "/livez"));
        assertEquals(503, probe(a, "/readyz"));
        c.launch();
        awaitActivity("stable", a, b, c);
        client.putAt(a, "key", "value");

        String oldId = memberId(c);
        c.kill();
        corrupt(c);
        c.launch();
        awaitActivity("stable", c, a, b);
        assertNotEquals(oldId, memberId(c));
        assertEquals("value", client.get(c, "key"));
        assertEquals(
                "garbage", Files.readString(c.dataDir().resolve("membership/corrupt-1/identity")));

        // With one member empty and one corrupt, the third has no quorum.
        b.kill();
        c.kill();
        Members.deleteRecursively(b.dataDir());
        corrupt(c);
        b.launch();
        c.launch();
        awaitActivity("waiting_for_quorum", a, b, c);
        assertEquals(200, probe(c, "/livez"));
        assertTrue(Files.exists(c.dataDir().resolve("member/identity")));

        a.kill();
        a.addFlags("--force-new-cluster").start();
        a.kill();
        a.removeFlags("--force-new-cluster").launch();
        awaitActivity("stable", b, c, a);
        assertEquals("value", client.get(b, "key"));
    }

    @Test
    void staticClusterIsConvertedAndFollowsItsDnsName() {
        String initialCluster = "m0=%s,m1=%s,m2=%s".formatted(peerUrl(0), peerUrl(1), peerUrl(2));
        List<Member> initial = List.of(create(0), create(1), create(2));
        initial.forEach(member -> member.addFlags("--initial-cluster=" + initialCluster).launch());
        initial.forEach(member -> member.awaitLog("ready to serve client requests"));
        Member a = initial.get(0);
        Member b = initial.get(1);
        client.putAt(a, "key", "value");
        String id = memberId(a);

        String name = "http://members.example.com:" + peerPort;
        publishAddresses(0, 1, 2);
        initial.forEach(Member::kill);
        initial.forEach(
                member -> automate(member.removeFlags("--initial-cluster="), name).launch());
        awaitActivity("stable", a, b, initial.get(2));
        assertEquals(id, memberId(a));

        publishAddresses(0, 1);
        awaitActivity("waiting_for_configuration", a, b);
        initial.get(2).kill();
        publishAddresses(0, 1, 3);
        write("wrong-secret", "a secret of another cluster");
        Member d = automate(create(3), name);
        d.addFlags("--membership-secret-file=" + files.resolve("wrong-secret")).launch();
        a.awaitLog("wrong signature");
        b.awaitLog("wrong signature");
        assertTrue(memberList(a).contains(peerUrl(2)));
        assertFalse(memberList(a).contains(peerUrl(3)));

        d.kill();
        d.addFlags("--membership-secret-file=" + files.resolve("secret")).launch();
        awaitActivity("stable", d, a, b);
        assertFalse(memberList(a).contains(peerUrl(2)));
        assertEquals("value", client.get(d, "key"));
    }

    @Test
    void restoreCanBeWithdrawnAndIsCarriedOutOnce() {
        Member member = automate(create(0), "http://127.0.0.1{ordinal}:" + peerPort);
        write("desired", "size=1");
        member.addFlags("--backup-url=" + members.newDirectory("backup").toUri()).start();
        client.putAt(member, "key", "first");
        client.putAt(member, "key", "second");
        Cluster.await(
                () -> member.metric("quorate_backup_last_revision") >= 3, member::diagnostics);

        write("desired", "size=1\nrestore-id=1\nrestore-revision=99");
        awaitActivity("waiting_for_backup", member);
        write("desired", "size=1");
        awaitActivity("stable", member);
        assertEquals("second", client.get(member, "key"));

        var restoring = member.whenLogged("moved the previous member's data aside");
        write("desired", "size=1\nrestore-id=1\nrestore-revision=2");
        member.await(restoring);
        awaitActivity("stable", member);
        assertEquals("first", client.get(member, "key"));
        client.putAt(member, "key", "third");
        Cluster.await(
                () -> member.metric("quorate_backup_last_revision") > 1_000_000_004,
                member::diagnostics);

        member.kill();
        Members.deleteRecursively(member.dataDir());
        member.launch();
        member.awaitLog("to restore again, set restore-id=2");
        write("desired", "size=1\nrestore-id=2");
        awaitActivity("stable", member);
        assertEquals("third", client.get(member, "key"));
    }

    private Member create(int ordinal) {
        Member member =
                members.create("m" + ordinal, Binaries.quorate())
                        .asClusterMember()
                        .withEnv(
                                "QUORATE_JAVA_OPTS",
                                "-Djdk.net.hosts.file=" + files.resolve("hosts"))
                        .addFlags(
                                "--name=m" + ordinal,
                                "--listen-peer-urls=" + peerUrl(ordinal),
                                "--initial-advertise-peer-urls=" + peerUrl(ordinal),
                                "--listen-metrics-urls=http://127.0.0.1%d:%d"
                                        .formatted(ordinal, metricsPort));
        all.add(member);
        return member;
    }

    private Member automate(Member member, String peerUrl) {
        return member.addFlags(
                "--discovery-plugin=auto",
                "--discovery-setting=auto.peer-url=" + peerUrl,
                "--discovery-setting=auto.file=" + files.resolve("desired"),
                "--membership-secret-file=" + files.resolve("secret"));
    }

    private String peerUrl(int ordinal) {
        return "http://127.0.0.1%d:%d".formatted(ordinal, peerPort);
    }

    private void publishAddresses(Integer... ordinals) {
        write(
                "hosts",
                Stream.of(ordinals)
                        .map("127.0.0.1%d members.example.com\n"::formatted)
                        .collect(joining("", "127.0.0.1 localhost\n", "")));
    }

    private void write(String name, String content) {
        try {
            Path temporary = Files.writeString(files.resolve("temporary"), content);
            Files.move(temporary, files.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void corrupt(Member member) throws IOException {
        Files.writeString(member.dataDir().resolve("member/identity"), "garbage");
    }

    private String memberList(Member member) {
        return client.etcdctlAt(member, "member", "list").stdout();
    }

    private String memberId(Member member) {
        return memberList(member)
                .lines()
                .filter(line -> line.contains(", " + member.name() + ", "))
                .findFirst()
                .orElseThrow()
                .split(",", 2)[0];
    }

    private void awaitActivity(String activity, Member... expected) {
        String sample = "quorate_membership_activity{activity=\"%s\"} 1".formatted(activity);
        Cluster.await(
                () -> Stream.of(expected).allMatch(member -> metrics(member).contains(sample)),
                () -> ": " + activity + all.stream().map(Member::diagnostics).collect(joining()));
    }

    private String metrics(Member member) {
        try (var in = connect(member, "/metrics").getInputStream()) {
            return new String(in.readAllBytes(), UTF_8);
        } catch (IOException notListening) {
            return "";
        }
    }

    private int probe(Member member, String path) throws IOException {
        return connect(member, path).getResponseCode();
    }

    private HttpURLConnection connect(Member member, String path) throws IOException {
        String url =
                "http://127.0.0.1%s:%d%s".formatted(member.name().substring(1), metricsPort, path);
        return (HttpURLConnection) URI.create(url).toURL().openConnection();
    }
}
