package io.quorate.e2e.clients;

import static io.quorate.e2e.clients.KubeApiServer.CONFIG_MAPS_PATH;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.clients.KubeApiServer.ConfigMap;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs a real kube-apiserver on a three-member cluster with mutual TLS, first Quorate and then
 * etcd. The same seeded workload runs on both while leaders are killed and the API server compacts.
 * Run it with {@code src/test/sh/kubernetes.sh}.
 */
@EnabledIfSystemProperty(named = "kube.apiserver", matches = ".+")
@Tag("nightly")
final class KubeApiServerIT {
    private static final int WRITERS = 8;
    private static final int WRITES = Integer.getInteger("kube.writes", 40_000);
    private static final int KILLS = Integer.getInteger("kube.kills", 6);
    private static final long SEED = Long.getLong("kube.seed", new Random().nextLong());
    private static final List<String> MEMBER_NAMES = List.of("a", "b", "c");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("SD-92")
    void apiServerLosesNothingAndEndsInSameStateAsOnEtcd() throws Exception {
        System.out.println("-Dkube.seed=" + SEED);
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("member");
        certificates.issueForJdk("apiserver");

        List<String> quorateObjects = runAgainstStore("quorate", Binaries.quorate(), certificates);

        assertEquals(runAgainstStore("etcd", Binaries.etcd37(), certificates), quorateObjects);
    }

    /** Runs the workload and returns the objects that exist at the end. */
    private List<String> runAgainstStore(
            String storeName, Path executable, Certificates certificates) throws Exception {
        Cluster cluster = startCluster(executable, certificates);
        String endpoints =
                MEMBER_NAMES.stream()
                        .map(name -> cluster.member(name).endpoint())
                        .collect(Collectors.joining(","));
        Path apiServerExecutable = Path.of(System.getProperty("kube.apiserver"));
        long startNanos = System.nanoTime();
        try (var server =
                new KubeApiServer(
                        apiServerExecutable,
                        members.newDirectory("apiserver"),
                        certificates,
                        endpoints)) {
            server.awaitReady();
            System.out.printf(
                    "%s: the API server is ready after %.1f s%n",
                    storeName, secondsSince(startNanos));
            Map<String, ConfigMap> acknowledgedItems = runWorkload(storeName, server, cluster);

            // A list may be served from the API server's cache, but a single object is read from
            // the store.
            assertEquals(acknowledgedItems, server.list(KubeWriter.LABEL).items());
            for (ConfigMap item : acknowledgedItems.values()) {
                assertEquals(
                        item,
                        ConfigMap.of(
                                server.sendWithRetry(
                                                "GET", CONFIG_MAPS_PATH + "/" + item.name(), "")
                                        .json()));
            }
            assertTrue(cluster.etcdctl("get", "any", "--rev=2").stderr().contains("compacted"));
            cluster.awaitSameHash();
            return acknowledgedItems.values().stream()
                    .map(item -> item.name() + "=" + item.count())
                    .toList();
        } finally {
            for (String name : MEMBER_NAMES) cluster.member(name).kill();
        }
    }

    private Cluster startCluster(Path executable, Certificates certificates) {
        List<String> flags = new ArrayList<>();
        for (String prefix : List.of("--", "--peer-")) {
            flags.add(prefix + "cert-file=" + certificates.certificate("member"));
            flags.add(prefix + "key-file=" + certificates.key("member"));
            flags.add(prefix + "trusted-ca-file=" + certificates.ca());
            flags.add(prefix + "client-cert-auth");
        }
        Cluster cluster =
                new Cluster(members, executable)
                        .withTls(
                                "--cacert=" + certificates.ca(),
                                "--cert=" + certificates.certificate("apiserver"),
                                "--key=" + certificates.key("apiserver"));
        for (String name : MEMBER_NAMES) cluster.withMember(name, flags.toArray(String[]::new));
        return cluster.start();
    }

    /**
     * Runs the writers, waits until the informer has the same view, and returns the acknowledged
     * objects.
     */
    private static Map<String, ConfigMap> runWorkload(
            String storeName, KubeApiServer server, Cluster cluster) throws Exception {
        List<KubeWriter> writers =
                IntStream.range(0, WRITERS)
                        .mapToObj(i -> new KubeWriter(server, "w" + i, SEED + i))
                        .toList();
        KubeInformer informer = new KubeInformer(server);
        int writesPerWriter = WRITES / WRITERS / (KILLS + 1);
        long startNanos = System.nanoTime();
        for (int round = 0; round <= KILLS; round++) {
            runRound(
                    writers,
                    writesPerWriter,
                    informer,
                    round == 0 ? Optional.empty() : Optional.of(cluster.awaitLeader()));
        }
        double seconds = secondsSince(startNanos);

        Map<String, ConfigMap> acknowledgedItems = new TreeMap<>();
        for (KubeWriter writer : writers) acknowledgedItems.putAll(writer.acknowledgedItems);
        cluster.await(() -> {
            informer.poll();
            return informer.items.equals(acknowledgedItems);
        });
        double[] latenciesMillis =
                writers.stream()
                        .flatMap(writer -> writer.writeLatenciesNanos.stream())
                        .mapToDouble(nanos -> nanos / 1e6)
                        .sorted()
                        .toArray();
        System.out.printf(
                "%s: %d writes and %d kills in %.1f s; median %.1f ms, p99 %.0f ms, longest %.0f"
                        + " ms; the watcher had %d events and %d lists%n",
                storeName,
                latenciesMillis.length,
                KILLS,
                seconds,
                latenciesMillis[latenciesMillis.length / 2],
                latenciesMillis[latenciesMillis.length * 99 / 100],
                latenciesMillis[latenciesMillis.length - 1],
                informer.eventCount,
                informer.listCount);
        return acknowledgedItems;
    }

    /** Runs one round. The victim is killed and restarted after a third of the writes. */
    private static void runRound(
            List<KubeWriter> writers,
            int writesPerWriter,
            KubeInformer informer,
            Optional<Member> victim)
            throws Exception {
        CountDownLatch oneThirdDone = new CountDownLatch(writers.size() * writesPerWriter / 3);
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<?>> writerTasks = new ArrayList<>();
            for (KubeWriter writer : writers) {
                writerTasks.add(
                        threads.submit(() -> {
                            for (int i = 0; i < writesPerWriter; i++) {
                                writer.writeRandomChange();
                                oneThirdDone.countDown();
                            }
                        }));
            }
            Future<?> informerTask =
                    threads.submit(() -> {
                        while (!writerTasks.stream().allMatch(Future::isDone)) informer.poll();
                    });
            while (!oneThirdDone.await(1, TimeUnit.SECONDS) && !informerTask.isDone()) continue;
            victim.ifPresent(Member::kill);
            victim.ifPresent(Member::start);
            for (Future<?> writer : writerTasks) writer.get();
            informerTask.get();
        }
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
