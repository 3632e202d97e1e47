package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.e2e.framework.Runbook;
import io.quorate.e2e.framework.ServiceHost;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.util.List;
import java.util.stream.Collectors;

/** Runs the procedures of {@code staging-copy.md}, and copies that are started by accident. */
@Tag("ci")
final class StagingCopyIT {
    private static final String GUIDE = "staging-copy.md";

    @RegisterExtension final Members members = Members.perTest();

    private Certificates certificates;

    @Test
    @Tag("nightly")
    void documentedCopiesLeaveProductionAlone() throws Exception {
        assertEquals(
                List.of(
                        "On a production host",
                        "On the staging host",
                        "Copy a disk",
                        "Verify the copy"),
                new Runbook(GUIDE).sectionsWithCommands());
        certificates = new Certificates(members.newDirectory("certificates"));
        for (String name : List.of("member", "root")) certificates.issueForJdk(name);
        List<ServiceHost> production = List.of(host("a"), host("b"), host("c"));
        production.forEach(host -> host.member().addFlags(initialCluster(production)).launch());
        production.forEach(host -> host.member().awaitLog("ready to serve client requests"));
        ServiceHost first = production.getFirst();
        Member original = production.getLast().member();
        first.run("etcdctl put key production");
        String memberList = first.run("etcdctl member list");

        ServiceHost restored = host("restored");
        first.follow(GUIDE, "On a production host");
        Files.copy(first.file("/staging.db"), restored.file("/staging.db"));
        restored.follow(GUIDE, "On the staging host");
        verifyAndWrite(restored);
        restored.member().stop();

        ServiceHost forced = host("forced");
        copyDisk(original, forced.member());
        forced.follow(GUIDE, "Copy a disk");
        verifyAndWrite(forced);
        ServiceHost added = host("added");
        forced.run("etcdctl member add added --peer-urls=" + added.member().peerUrl());
        added.member()
                .addFlags(
                        initialCluster(List.of(forced, added)), "--initial-cluster-state=existing")
                .start();
        assertEquals("staging", value(added));

        original.stop();
        assertEquals("production", value(first));
        original.start();
        for (ServiceHost host : production) {
            assertEquals(memberList, host.run("etcdctl member list"));
            for (ServiceHost copy : List.of(restored, forced, added)) {
                assertFalse(
                        host.member().log().contains(copy.member().peerUrl()),
                        host.member()::diagnostics);
            }
        }
    }

    @Test
    void cloneThatAdvertisesTheUrlOfItsOriginalIsRefused() {
        Cluster cluster =
                new Cluster(members, Binaries.quorate()).withMember("a").withMember("b").start();
        Member original = cluster.member("b");
        Member clone =
                members.create("clone", Binaries.quorate())
                        .withAdvertisedPeerPort(original.peerPort());
        copyDisk(original, clone);
        clone.launch();

        cluster.member("a")
                .awaitLog("refused a second process of member " + cluster.memberId(original));
        cluster.putAt(original, "key", "value");
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "http2", "rafthttp"})
    @Tag("nightly")
    void memberThatHasMovedCatchesUpFromASnapshot(String transport) {
        // With small entries, a checkpoint is due after 20 times the count.
        String[] flags = {
            "--transport=" + transport, "--snapshot-count=1", "--snapshot-catchup-entries=1"
        };
        Cluster cluster = new Cluster(members, Binaries.quorate());
        for (String name : List.of("a", "b", "c")) cluster.withMember(name, flags);
        Member original = cluster.start().member("c");
        original.stop();
        for (int i = 0; i < 30; i++) cluster.putAt(cluster.member("a"), "key", "value " + i);

        Member moved = members.create("moved", Binaries.quorate(), flags);
        ReleaseArtifacts.sh(
                original.directory(), "mkdir -p \"$1\" && mv data \"$1\"", moved.directory());
        moved.start();

        assertEquals("value 29", cluster.get(moved, "key"));
        assertTrue(moved.log().contains("received database snapshot"), moved::diagnostics);
    }

    private ServiceHost host(String name) {
        var host = new ServiceHost(members, name, Binaries.quorate(), certificates);
        return host.withEnv("NAME", name).withEnv("PEER_URL", host.member().peerUrl());
    }

    private static String initialCluster(List<ServiceHost> hosts) {
        return hosts.stream()
                .map(host -> host.member().name() + "=" + host.member().peerUrl())
                .collect(Collectors.joining(",", "--initial-cluster=", ""));
    }

    private static void copyDisk(Member original, Member copy) {
        original.pause();
        ReleaseArtifacts.sh(
                original.directory(), "mkdir -p \"$1\" && cp -a data \"$1\"", copy.directory());
        original.resume();
    }

    private static void verifyAndWrite(ServiceHost copy) {
        List<String> listed =
                copy.follow(GUIDE, "Verify the copy")
                        .lines()
                        .filter(line -> line.contains(", started, "))
                        .toList();
        assertEquals(1, listed.size(), listed::toString);
        assertTrue(listed.getFirst().contains(copy.member().peerUrl()), listed::toString);
        assertEquals("production", value(copy));
        copy.run("etcdctl put key staging");
    }

    private static String value(ServiceHost host) {
        return host.run("etcdctl get key --print-value-only").strip();
    }
}
