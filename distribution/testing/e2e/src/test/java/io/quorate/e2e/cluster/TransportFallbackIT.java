package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Certificates;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.List;

/** Tests members that reach each other only by falling back to etcd's peer protocol. */
@Tag("ci")
final class TransportFallbackIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    void membersWithDifferentTransportsExchangeSnapshotOverMutualTls() throws Exception {
        Certificates ca = new Certificates(members.newDirectory("ca"));
        ca.issue("peer");
        String[] flags = {
            "--cert-file=" + ca.certificate("peer"),
            "--key-file=" + ca.key("peer"),
            "--peer-cert-file=" + ca.certificate("peer"),
            "--peer-key-file=" + ca.key("peer"),
            "--peer-client-cert-auth",
            "--peer-trusted-ca-file=" + ca.ca(),
            "--snapshot-count=1",
            "--snapshot-catchup-entries=1"
        };
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withTls("--cacert=" + ca.ca())
                        .withMember("a", flags)
                        .withMember("b", flags)
                        .withMember("c", flags)
                        .start();
        Member c = cluster.member("c");
        c.stop();
        // The log is compacted after at most 20 times the snapshot count.
        for (int i = 0; i < 45; i++) cluster.put("key" + i, "value");

        c.addFlags("--transport=http2").start();

        c.awaitLog("received database snapshot");
        cluster.member("b").stop();
        cluster.putAt(c, "key", "mixed");
        assertEquals("mixed", cluster.get(cluster.member("a"), "key"));
        cluster.awaitSameHash();
        for (Member member : List.of(cluster.member("a"), c)) {
            member.awaitLog("peer uses another transport; falling back to rafthttp");
            assertFalse(member.log().contains("does not speak"), member::diagnostics);
        }
    }

    @Test
    void memberWithDefaultTransportJoinsEtcdCluster() {
        Cluster cluster = new Cluster(members, Binaries.etcd37()).withMember("a").start();
        cluster.put("key", "from etcd");
        Member etcd = cluster.member("a");
        Member quorate = members.create("b", Binaries.quorate()).asClusterMember();
        cluster.etcdctlWithRetry(
                "unhealthy cluster", "member", "add", "b", "--peer-urls=" + quorate.peerUrl());

        quorate.addFlags(
                        "--name=b",
                        "--initial-cluster-state=existing",
                        "--initial-cluster=a=" + etcd.peerUrl() + ",b=" + quorate.peerUrl())
                .start();

        assertEquals("from etcd", cluster.get(quorate, "key"));
        cluster.putAt(quorate, "key", "from Quorate");
        assertEquals("from Quorate", cluster.get(etcd, "key"));
    }
}
