package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.WitnessState;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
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
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs the procedures of {@code automatic-membership.md} that the Helm chart's test does not. The
 * member with the ordinal N has the address 127.0.0.1N.
 */
@Tag("ci")
final class AutomaticMembershipIT {
    @RegisterExtension final Members members = Members.perTest();

    /** What the guide forbids. */
    private static final Pattern FORBIDDEN_ADVICE =
            Pattern.compile("etcdctl member (add|remove)|add it again|delete this file");

    /**
     * The warnings that say nothing about membership: about the configuration, or a slow machine.
     */
    private static final Pattern UNRELATED_WARNING =
            Pattern.compile(
                    "traffic insecurely|experimental feature.*automatic restore|request stats|took too long|waiting for read index|slow fdatasync|heartbeat on time|failed to publish local member|membership: waiting for \\[");

    private static final String ROOT = "--user=root:secret";

    private final int peerPort = Member.freePort();
    private final int metricsPort = Member.freePort();
    private final Cluster client = new Cluster(members, Binaries.quorate());
    private final List<Member> all = new ArrayList<>();

    private Path files;
    private String scheme = "http";

    @BeforeEach
    void writeFiles() {
        files = members.newDirectory("files");
        write("secret", "a secret that all members share");
        write("desired", "size=3");
    }

    @AfterEach
    void noMessageRecommendsWhatTheGuideForbids() {
        assertEquals(
                List.of(),
                all.stream()
                        .flatMap(member -> member.log().lines())
                        .filter(FORBIDDEN_ADVICE.asPredicate())
                        .toList());
    }

    @Test
    void corruptDataIsReplacedOnlyWhileThereIsAQuorum() throws IOException {
        String pattern = pattern();
        Member a = automate(create(0), pattern);
        Member b = automate(create(1), pattern);
        Member c = automate(create(2), pattern);
        all.forEach(member -> member.addFlags("--transport=http2"));
        a.launch();
        b.launch();
        a.awaitLog("waiting for [" + peerUrl(2) + "]");
        assertEquals(200, probe(a, "/livez"));
        assertEquals(503, probe(a, "/readyz"));
        c.launch();
        awaitActivity("stable", a, b, c);
        client.putAt(a, "key", "value");

        // A replacement must name the transport that its predecessor has only remembered.
        c.stop();
        Members.deleteRecursively(c.dataDir());
        c.removeFlags("--transport=").launch();
        assertEquals(1, c.awaitExit());
        assertTrue(
                c.log().contains("uses --transport=http2, but this new member would not"),
                c::diagnostics);
        Runnable noWarnings = expectNoWarnings();
        c.addFlags("--transport=http2").launch();
        awaitActivity("stable", c, a, b);
        noWarnings.run();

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
    @Tag("nightly")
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
    @Tag("nightly")
    void restoreIsCheckedWhileTheMemberServesAndIsCarriedOutOnce() {
        Member member = automate(create(0), pattern());
        write("desired", "size=1");
        Path backup = members.newDirectory("backup");
        member.addFlags("--backup-url=" + backup.toUri()).start();
        putAndAwaitBackup(member, "first");
        putAndAwaitBackup(member, "second");

        assertRefused(member, "restore-time=noon", "is not a time such as");
        assertRefused(member, "restore-time=2001-01-01T00:00:00Z", "it is older than the backup");
        assertRefused(member, "restore-history=ab", "has no history");
        assertRefused(member, "restore-revision=4", "revision 4 had not been reached");
        // The refusal stands when the cluster reaches the revision.
        write("desired", "size=1");
        awaitActivity("stable", member);
        putAndAwaitBackup(member, "second");
        assertRefused(member, "restore-revision=4", "revision 4 had not been reached");
        assertFalse(member.log().contains("closing etcd server"));

        Runnable noWarnings = expectNoWarnings();
        restore(member, "size=1\nrestore-id=1\nrestore-revision=2");
        assertEquals("first", client.get(member, "key"));
        putAndAwaitBackup(member, "third");
        noWarnings.run();

        member.kill();
        Members.deleteRecursively(member.dataDir());
        member.launch();
        member.awaitLog("to restore again, set restore-id=2");
        restore(member, "size=1\nrestore-id=2");
        assertEquals("third", client.get(member, "key"));

        // A snapshot that is restored by hand starts although restore-id is still in place.
        String snapshot = files.resolve("snapshot").toString();
        client.etcdctlAt(member, "snapshot", "save", snapshot);
        putAndAwaitBackup(member, "after the snapshot");
        member.kill();
        Members.deleteRecursively(member.dataDir());
        Exec.run(
                List.of(
                        Binaries.quorateEtcdutl().toString(),
                        "snapshot",
                        "restore",
                        snapshot,
                        "--data-dir=" + member.dataDir(),
                        "--name=m0",
                        "--initial-advertise-peer-urls=" + peerUrl(0),
                        "--initial-cluster=m0=" + peerUrl(0)),
                Map.of(),
                "");
        member.launch();
        awaitActivity("stable", member);
        assertEquals("third", client.get(member, "key"));
        putAndAwaitBackup(member, "latest");

        var refusal = member.whenLogged("choose one with restore-history");
        write("desired", "size=1\nrestore-id=3");
        member.await(refusal);
        List<String> histories =
                Pattern.compile("([0-9a-f]{16}): cluster")
                        .matcher(refusal.join())
                        .results()
                        .map(match -> match.group(1))
                        .toList();
        assertEquals(4, histories.size(), refusal.join());
        restore(member, "size=1\nrestore-id=3\nrestore-history=" + histories.getLast());
        assertEquals("latest", client.get(member, "key"));
    }

    @Test
    void restoreStopsNoMemberUntilAllHaveTheSameIntactBackup() throws IOException {
        write("desired", "size=2");
        List<Path> backups = List.of(members.newDirectory("first"), members.newDirectory("second"));
        Member a =
                automate(create(0), pattern()).addFlags("--backup-url=" + backups.get(0).toUri());
        Member b =
                automate(create(1), pattern()).addFlags("--backup-url=" + backups.get(1).toUri());
        all.forEach(Member::launch);
        awaitActivity("stable", a, b);
        putAndAwaitBackup(a, "value");
        putAndAwaitBackup(b, "value");

        write("desired", "size=2\nrestore-id=1");
        all.forEach(member -> member.awaitLog("the members see different backups"));
        String history =
                Pattern.compile("history (\\w+) here")
                        .matcher(a.log())
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group(1);
        write("desired", "size=2");
        awaitActivity("stable", a, b);
        // The advice: copy one backup to all hosts, and choose its history.
        copy(backups.get(0) + "/.", backups.get(1));
        Path part;
        try (Stream<Path> objects = Files.walk(backups.get(1))) {
            part =
                    objects.filter(path ->
                                    path.toString().contains(history)
                                            && path.getFileName().toString().contains("manifest"))
                            .findFirst()
                            .orElseThrow();
        }
        byte[] intact = Files.readAllBytes(part);
        Files.write(part, new byte[intact.length]);
        write("desired", "size=2\nrestore-id=1\nrestore-history=" + history);
        b.awaitLog("cannot be restored to the latest revision");
        assertEquals("value", client.get(a, "key"));
        all.forEach(member -> assertFalse(member.log().contains("closing etcd server")));

        Files.write(part, intact);
        Runnable noWarnings = expectNoWarnings();
        restore(a, "size=2\nrestore-id=2\nrestore-revision=2\nrestore-history=" + history);
        awaitActivity("stable", a, b);
        assertEquals("value", client.get(b, "key"));
        noWarnings.run();
    }

    @Test
    void rolledBackVoterDoesNotHelpToLoseAnAcknowledgedWrite() {
        Member a = automate(create(0), pattern());
        Member b = automate(create(1), pattern());
        Member c = automate(create(2), pattern());
        c.launch();
        c.awaitLog("a cluster is formed only when all members respond");
        copy(c.dataDir().toString(), files.resolve("before the cluster"));
        a.launch();
        b.launch();
        awaitActivity("stable", a, b, c);
        b.pause();
        copy(b.dataDir().toString(), files.resolve("earlier"));
        b.resume();
        c.kill();
        Wait.until(
                () -> client.etcdctlAt(a, "put", "key", "acknowledged").stdout().contains("OK"),
                a::diagnostics);
        a.kill();
        b.kill();

        Members.deleteRecursively(b.dataDir());
        copy(files.resolve("earlier").toString(), b.dataDir());
        b.launch();
        c.launch();
        b.awaitLog(
                "the data directory is a copy, and may lack acknowledged writes; start ["
                        + peerUrl(0)
                        + "]");
        awaitActivity("waiting_for_quorum", c);
        a.launch();
        awaitActivity("stable", a, b, c);
        all.forEach(member -> assertEquals("acknowledged", client.get(member, "key")));

        c.kill();
        Members.deleteRecursively(c.dataDir());
        copy(files.resolve("before the cluster").toString(), c.dataDir());
        c.launch();
        c.awaitLog("it is replaced after a restart");
        assertEquals(1, c.awaitExit());
        c.launch();
        awaitActivity("stable", c, a, b);
        assertEquals("acknowledged", client.get(c, "key"));
    }

    /** The simulator moves members too, but has no transport, TLS or authentication. */
    @Test
    @Tag("nightly")
    void membersAreFollowedToNewAddressesButCopiesAreNot() throws Exception {
        scheme = "https";
        var certificates = new Certificates(members.newDirectory("certificates"));
        certificates.issueForAddresses(
                "peer",
                IntStream.rangeClosed(0, 9)
                        .mapToObj(i -> i == 9 ? "127.0.0.1" : "127.0.0.1" + i)
                        .toList());
        write("password", "secret");
        List<Member> hosts =
                IntStream.range(0, 8)
                        .mapToObj(i ->
                                automate(create(i), "https://members.example.com:" + peerPort)
                                        .removeFlags("--membership-secret-file=")
                                        .addFlags(
                                                "--peer-cert-file="
                                                        + certificates.certificate("peer"),
                                                "--peer-key-file=" + certificates.key("peer"),
                                                "--peer-trusted-ca-file=" + certificates.ca(),
                                                "--peer-client-cert-auth",
                                                "--root-password-file="
                                                        + files.resolve("password")))
                        .toList();
        run(hosts, 0, 1, 2);
        client.etcdctlAt(hosts.getFirst(), ROOT, "put", "key", "value");
        List<String> ids = Stream.of(0, 1, 2).map(i -> memberId(hosts.get(i))).toList();

        // The leader moves.
        int leader =
                IntStream.range(0, 3)
                        .filter(i -> metrics(hosts.get(i)).contains("etcd_server_is_leader 1"))
                        .findFirst()
                        .orElseThrow();
        int first = (leader + 1) % 3;
        int second = (leader + 2) % 3;
        move(hosts.get(leader), hosts.get(3));
        run(hosts, first, second, 3);
        assertEquals(ids.get(leader), memberId(hosts.get(3)));

        // Two members swap their addresses.
        move(hosts.get(first), hosts.get(7));
        move(hosts.get(second), hosts.get(first));
        move(hosts.get(7), hosts.get(second));
        run(hosts, first, second, 3);
        assertEquals(ids.get(first), memberId(hosts.get(second)));

        // All move, and one loses its volume.
        move(hosts.get(first), hosts.get(4));
        move(hosts.get(second), hosts.get(5));
        hosts.get(3).stop();
        run(hosts, 4, 5, 6);
        assertEquals(ids.get(second), memberId(hosts.get(4)));
        assertEquals(ids.get(first), memberId(hosts.get(5)));

        // A copy of a running member replaces it in DNS.
        hosts.get(5).pause();
        copy(hosts.get(5).dataDir().toString(), hosts.get(7).dataDir());
        hosts.get(5).resume();
        run(hosts, 4, 6, 7);
        assertFalse(ids.contains(memberId(hosts.get(7))));
        assertTrue(client.etcdctlAt(hosts.get(7), ROOT, "get", "key").stdout().contains("value"));

        // A copy with the URL of its running original waits.
        hosts.get(4).pause();
        copy(hosts.get(4).dataDir().toString(), hosts.getFirst().dataDir());
        hosts.get(4).resume();
        hosts.getFirst().addFlags("--initial-advertise-peer-urls=" + peerUrl(4)).launch();
        hosts.getFirst().awaitLog("stop one of the two processes");
        hosts.getFirst().stop();

        // It takes over from an original that is cut off, which yields when it returns.
        hosts.get(4).pause();
        hosts.getFirst().addFlags("--initial-advertise-peer-urls=" + peerUrl(0));
        run(hosts, 0, 6, 7);
        assertEquals(ids.get(second), memberId(hosts.getFirst()));
        hosts.get(4).resume();
        hosts.get(4).awaitLog("runs at " + peerUrl(0) + "; stop one of the two processes");

        // A process that waits to become a member does not reject its peers' ALPN offers.
        for (Member host : hosts) {
            assertFalse(host.log().contains("application layer protocol"), host::diagnostics);
        }
    }

    @Test
    @Tag("nightly")
    void twoMembersWithAWitnessReplaceALostVolume() {
        write("desired", "size=2");
        Member a = automate(create(0), pattern());
        Member b = automate(create(1), pattern());
        String witness = "--witness-url=" + members.newDirectory("witness").toUri();
        all.forEach(member -> member.addFlags(witness).launch());
        for (Member lost : List.of(a, b)) {
            awaitProtected(a, b);
            String oldId = memberId(lost);
            lost.kill();
            client.putAt(lost == a ? b : a, "key", "without " + lost.name());
            Members.deleteRecursively(lost.dataDir());
            lost.launch();
            awaitActivity("stable", lost, a, b);
            assertNotEquals(oldId, memberId(lost));
            assertEquals("without " + lost.name(), client.get(lost, "key"));
        }

        // The member that is alone loses its volume, and the other follows the runbook in its log.
        awaitProtected(a, b);
        b.kill();
        client.putAt(a, "key", "lost");
        a.kill();
        Members.deleteRecursively(a.dataDir());
        var advice = b.whenLogged("A member is waiting");
        all.forEach(Member::launch);
        b.await(advice);
        awaitActivity("waiting_for_quorum", b);
        b.stop();
        b.addFlags("--force-new-cluster").start();
        b.stop();
        b.removeFlags("--force-new-cluster").launch();
        awaitProtected(a, b);
        assertEquals("without m1", client.get(a, "key"));
    }

    private void awaitProtected(Member... expected) {
        awaitActivity("stable", expected);
        for (Member member : expected) {
            Wait.until(
                    () -> WitnessState.PROTECTED.isReportedBy(member.endpoint()),
                    member::diagnostics);
        }
    }

    @Test
    @Tag("nightly")
    void soleMemberIsFollowedToANewAddress() {
        write("desired", "size=1");
        List<Member> hosts =
                IntStream.range(0, 2)
                        .mapToObj(
                                i -> automate(create(i), "http://members.example.com:" + peerPort))
                        .toList();
        run(hosts, 0);
        String id = memberId(hosts.get(0));
        move(hosts.get(0), hosts.get(1));
        run(hosts, 1);
        assertEquals(id, memberId(hosts.get(1)));
    }

    @Test
    @Tag("nightly")
    void replicaIsAddedReplacedAndRemovedAndDelaysNoVoter() {
        write("desired", "size=1\nreplicas=1");
        Member voter = automateWithReplicas(create(0));
        Member replica = createReplica();
        all.forEach(Member::launch);
        awaitActivity("stable", voter, replica);
        client.putAt(replica, "key", "value");
        Supplier<String> replicaId =
                () -> memberList(voter).replaceAll("(?s).*?(\\w+), started, replica-0.*", "$1");
        String firstId = replicaId.get();

        replica.pause();
        write("desired", "size=2\nreplicas=1");
        Member second = automateWithReplicas(create(1));
        second.launch();
        awaitActivity("stable", second, voter);

        replica.kill();
        Members.deleteRecursively(replica.dataDir());
        replica.start();
        awaitActivity("stable", replica);
        assertNotEquals(firstId, replicaId.get());
        assertEquals("value", client.get(replica, "key"));
        assertEquals(1, memberList(voter).lines().filter(line -> line.endsWith("true")).count());

        write("desired", "size=2");
        Wait.until(() -> memberList(voter).lines().count() == 2, voter::diagnostics);
        awaitActivity("not_desired", replica);
    }

    @Test
    @Tag("nightly")
    void replicaYieldsToARestoredClusterButNotToAnEmptyOne() {
        write("desired", "size=1\nreplicas=1");
        Member voter =
                automateWithReplicas(create(0))
                        .addFlags("--backup-url=" + members.newDirectory("backup").toUri());
        Member replica = createReplica();
        all.forEach(Member::launch);
        awaitActivity("stable", voter, replica);
        putAndAwaitBackup(voter, "first");
        putAndAwaitBackup(voter, "second");
        restore(replica, "size=1\nreplicas=1\nrestore-id=1\nrestore-revision=2");
        assertEquals("first", client.get(replica, "key"));

        voter.kill();
        Members.deleteRecursively(voter.dataDir());
        write("desired", "size=1\nreplicas=1");
        voter.removeFlags("--backup-url=").start();
        awaitActivity("stable", voter);
        awaitActivity("waiting_for_peers", replica);
        assertEquals(
                "key\nfirst\n",
                client.etcdctlAt(replica, "get", "key", "--consistency=s").stdout());
    }

    /** Creates the replica with the ordinal 0, at 127.0.0.190. */
    private Member createReplica() {
        Member replica = members.create("m90", Binaries.quorate()).asClusterMember();
        String url = "http://127.0.0.190:" + peerPort;
        all.add(replica);
        return automateWithReplicas(replica)
                .addFlags(
                        "--replica",
                        "--name=replica-0",
                        "--listen-peer-urls=" + url,
                        "--initial-advertise-peer-urls=" + url,
                        "--listen-metrics-urls=http://127.0.0.190:" + metricsPort);
    }

    private Member automateWithReplicas(Member member) {
        return automate(member, pattern())
                .addFlags(
                        "--discovery-setting=auto.replica-peer-url=http://127.0.0.19{ordinal}:"
                                + peerPort);
    }

    /** Publishes some hosts, starts them, and waits until they are the members. */
    private void run(List<Member> hosts, Integer... ordinals) {
        publishAddresses(ordinals);
        Member[] desired = Stream.of(ordinals).map(hosts::get).toArray(Member[]::new);
        Stream.of(desired).filter(member -> !member.isAlive()).forEach(Member::launch);
        awaitActivity("stable", desired);
        Wait.until(
                () -> {
                    List<String> lines = memberList(desired[0]).lines().toList();
                    return lines.size() == ordinals.length
                            && Stream.of(ordinals)
                                    .allMatch(i ->
                                            lines.stream()
                                                    .anyMatch(line ->
                                                            line.contains(
                                                                    ", m%d, %s, "
                                                                            .formatted(
                                                                                    i,
                                                                                    peerUrl(i)))));
                },
                desired[0]::diagnostics);
    }

    private static void move(Member from, Member to) {
        if (from.isAlive()) from.stop();
        try {
            Files.createDirectories(to.directory());
            Files.move(from.dataDir(), to.dataDir());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void copy(String from, Path to) {
        Exec.run(List.of("cp", "-a", from, to.toString()), Map.of(), "");
    }

    private void assertRefused(Member member, String setting, String message) {
        var refusal = member.whenLogged(message);
        write("desired", "size=1\nrestore-id=1\n" + setting);
        member.await(refusal);
        assertEquals(200, assertDoesNotThrow(() -> probe(member, "/readyz")));
    }

    private void restore(Member member, String request) {
        var restored = member.whenReady();
        write("desired", request);
        member.await(restored);
        awaitActivity("stable", member);
    }

    private void putAndAwaitBackup(Member member, String value) {
        String output = client.etcdctlAt(member, "put", "key", value, "-w", "fields").stdout();
        long revision = Long.parseLong(output.replaceAll("(?s).*\"Revision\" : (\\d+).*", "$1"));
        Wait.until(
                () -> member.metric("quorate_backup_last_revision") >= revision,
                member::diagnostics);
    }

    /** Returns the assertion that no member has logged a warning since this call. */
    private Runnable expectNoWarnings() {
        List<Long> lineCounts = all.stream().map(member -> member.log().lines().count()).toList();
        return () ->
                assertEquals(
                        "",
                        IntStream.range(0, lineCounts.size())
                                .boxed()
                                .flatMap(i -> all.get(i).log().lines().skip(lineCounts.get(i)))
                                .filter(line -> line.matches(".*\"level\":\"(warn|error)\".*"))
                                .filter(UNRELATED_WARNING.asPredicate().negate())
                                .collect(joining("\n")));
    }

    private String pattern() {
        return "http://127.0.0.1{ordinal}:" + peerPort;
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
        return "%s://127.0.0.1%d:%d".formatted(scheme, ordinal, peerPort);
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
        return (scheme.equals("https")
                        ? client.etcdctlAt(member, ROOT, "member", "list")
                        : client.etcdctlAt(member, "member", "list"))
                .stdout();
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
        Wait.until(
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
