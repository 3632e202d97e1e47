package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Restores the store of a running kube-apiserver, without any option of the restore. */
@Tag("ci")
final class KubernetesRestoreIT {
    private static final long SEED = Long.getLong("kube.seed", new Random().nextLong());

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void informerReturnsToTheRestoredObjects() throws Exception {
        System.out.println("-Dkube.seed=" + SEED);
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("member");
        certificates.issueForJdk("apiserver");
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withTls("--cacert=" + certificates.ca())
                        .withMember(
                                "a",
                                "--cert-file=" + certificates.certificate("member"),
                                "--key-file=" + certificates.key("member"),
                                "--peer-cert-file=" + certificates.certificate("member"),
                                "--peer-key-file=" + certificates.key("member"))
                        .start();
        Member member = cluster.member("a");
        Path snapshot = members.newDirectory("files").resolve("saved.db");
        try (var server =
                new KubeApiServer(
                        Binaries.kubeApiServer(),
                        members.newDirectory("apiserver"),
                        certificates,
                        member.endpoint())) {
            server.awaitReady();
            var writer = new KubeWriter(server, "w", SEED);
            for (int i = 0; i < 20; i++) writer.writeRandomChange();
            var saved = Map.copyOf(writer.acknowledgedItems);
            assertFalse(
                    cluster.etcdctl("snapshot", "save", snapshot.toString()).output().isEmpty());
            do writer.writeRandomChange();
            while (writer.acknowledgedItems.equals(saved));
            var informer = new KubeInformer(server);
            assertNotEquals(saved, informer.items);
            long lostVersion = Long.parseLong(server.list(KubeWriter.LABEL).resourceVersion());

            restore(member, snapshot);

            cluster.await(() -> {
                informer.poll();
                return informer.items.equals(saved);
            });
            assertTrue(
                    Long.parseLong(server.list(KubeWriter.LABEL).resourceVersion()) > lostVersion);
            assertEquals(saved, server.list(KubeWriter.LABEL).items());
        }
    }

    private static void restore(Member member, Path snapshot) {
        member.kill();
        Members.deleteRecursively(member.dataDir());
        List<String> command =
                List.of(
                        Binaries.quorateEtcdutl().toString(),
                        "snapshot",
                        "restore",
                        snapshot.toString(),
                        "--name=a",
                        "--data-dir=" + member.dataDir(),
                        "--initial-cluster=a=" + member.peerUrl(),
                        "--initial-advertise-peer-urls=" + member.peerUrl());
        Exec.run(command, Map.of(), "").output();
        member.start();
    }
}
