package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.joining;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Follows {@code docs/operations/shared-secret.md} on three members. */
@Tag("ci")
final class SharedSecretIT {
    @RegisterExtension final Members members = Members.perTest();

    private final Cluster client = new Cluster(members, Binaries.quorate());
    private final List<Member> all = new ArrayList<>();
    private final int peerPort = Member.freePort();

    @ParameterizedTest
    @CsvSource({"tcp, true", "http2, false", "rafthttp, false"})
    void plainClusterMovesToTheSecretWithoutLosingItsQuorum(String transport, boolean automatic)
            throws IOException {
        Path secret =
                Files.writeString(members.newDirectory("s").resolve("secret"), "a".repeat(32));
        String secretFlag = "--membership-secret-file=" + secret;
        for (int i = 0; i < 3; i++) all.add(create(i, transport, automatic));
        if (automatic) all.forEach(member -> member.addFlags(secretFlag));
        Member.startAll(all);
        assertAllServe(all);
        assertTrue(servesPlaintext(0));

        if (!automatic) restartEach(false, member -> member.addFlags(secretFlag));
        restartEach(
                automatic,
                member ->
                        member.removeFlags("--listen-peer-urls=")
                                .addFlags(
                                        "--listen-peer-urls=https://"
                                                + address(all.indexOf(member))));
        for (int i = 0; i < 3; i++) assertFalse(servesPlaintext(i));

        // The others were started with the first secret.
        Files.writeString(secret, "b".repeat(32));
        Member last = all.getLast();
        last.stop();
        last.start();
        assertAllServe(all);

        last.stop();
        Path wrong = Files.writeString(secret.resolveSibling("wrong"), "c".repeat(32));
        last.addFlags("--membership-secret-file=" + wrong).launch();
        all.getFirst().awaitLog("does not have this member's membership secret");
        last.awaitLog("does not have this member's membership secret");
        last.kill();
        assertAllServe(all.subList(0, 2));

        replace(last.addFlags(secretFlag), automatic);
        assertAllServe(all);
    }

    private Member create(int ordinal, String transport, boolean automatic) {
        Member member =
                members.create("m" + ordinal, Binaries.quorate())
                        .asClusterMember()
                        .addFlags(
                                "--name=m" + ordinal,
                                "--transport=" + transport,
                                "--listen-peer-urls=http://" + address(ordinal),
                                "--initial-advertise-peer-urls=http://" + address(ordinal));
        return automatic
                ? member.addFlags(
                        "--discovery-plugin=auto",
                        "--discovery-setting=auto.size=3",
                        "--discovery-setting=auto.peer-url=http://127.0.0.1{ordinal}:" + peerPort)
                : member.addFlags(
                        "--initial-cluster=m0=http://%s,m1=http://%s,m2=http://%s"
                                .formatted(address(0), address(1), address(2)));
    }

    private String address(int ordinal) {
        return "127.0.0.1" + ordinal + ":" + peerPort;
    }

    /** While a member is down, the other two must work together, whichever step they are at. */
    private void restartEach(boolean automatic, Consumer<Member> change) {
        for (Member member : all) {
            member.stop();
            assertAllServe(all.stream().filter(other -> other != member).toList());
            change.accept(member);
            member.start();
            // The members that are a step behind must now dial this one.
            String endpoints = all.stream().map(Member::endpoint).collect(joining(","));
            succeed(member, "--endpoints=" + endpoints, "move-leader", idOf(member));
            assertAllServe(all);
            if (automatic) all.forEach(SharedSecretIT::awaitStable);
        }
    }

    /** A member is stable only if it can fetch the statuses of its peers over HTTP. */
    private static void awaitStable(Member member) {
        Wait.until(
                () -> member.metric("quorate_membership_activity", "activity=\"stable\"") == 1,
                member::diagnostics);
    }

    private String idOf(Member member) {
        return succeed(all.getFirst(), "member", "list")
                .lines()
                .filter(line -> line.contains(", " + member.name() + ", "))
                .findFirst()
                .orElseThrow()
                .split(",", 2)[0];
    }

    /** A new member first asks its peers over HTTP. */
    private void replace(Member last, boolean automatic) {
        Members.deleteRecursively(last.dataDir());
        if (!automatic) {
            Member first = all.getFirst();
            succeed(first, "member", "remove", idOf(last));
            succeed(first, "member", "add", "m2", "--peer-urls=http://" + address(2));
            last.addFlags("--initial-cluster-state=existing");
        }
        last.start();
    }

    private void assertAllServe(List<Member> running) {
        for (Member member : running) assertEquals("OK\n", succeed(member, "put", "key", "value"));
    }

    private String succeed(Member member, String... arguments) {
        Exec.Result[] result = new Exec.Result[1];
        Wait.until(
                () -> (result[0] = client.etcdctlAt(member, arguments)).exitCode() == 0,
                () -> ": " + result[0] + all.stream().map(Member::diagnostics).collect(joining()));
        return result[0].stdout();
    }

    private boolean servesPlaintext(int ordinal) throws IOException {
        try (var socket = new Socket("127.0.0.1" + ordinal, peerPort)) {
            try {
                socket.getOutputStream()
                        .write("GET /members HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(ISO_8859_1));
                return new String(socket.getInputStream().readNBytes(4), ISO_8859_1).equals("HTTP");
            } catch (SocketException reset) {
                return false;
            }
        }
    }
}
