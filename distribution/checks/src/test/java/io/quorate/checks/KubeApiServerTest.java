package io.quorate.checks;

import static io.quorate.checks.KubeApiServer.CONFIG_MAPS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.checks.KubeApiServer.Item;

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
 * A real kube-apiserver on three members with mutual TLS, ours and then etcd's. The same seeded
 * load runs on both while leaders are killed and the API server compacts. {@code
 * src/test/sh/kubernetes.sh} runs it.
 */
@EnabledIfSystemProperty(named = "kube.apiserver", matches = ".+")
final class KubeApiServerTest {
    private static final int WRITERS = 8;
    private static final int WRITES = Integer.getInteger("kube.writes", 40_000);
    private static final int KILLS = Integer.getInteger("kube.kills", 6);
    private static final long SEED = Long.getLong("kube.seed", new Random().nextLong());
    private static final List<String> NAMES = List.of("a", "b", "c");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void nothingIsLostAndTheAnswersAreThoseOnEtcd() throws Exception {
        System.out.println("-Dkube.seed=" + SEED);
        Certificates keys = new Certificates(members.folder("keys"));
        keys.issue("member");
        keys.issueForJdk("apiserver");

        List<String> ours = run("ours", Binaries.ours(), keys);

        assertEquals(run("etcd", Binaries.etcd37(), keys), ours);
    }

    /** Returns the objects that are there in the end. */
    private List<String> run(String store, Path executable, Certificates keys) throws Exception {
        Cluster cluster = cluster(executable, keys);
        String endpoints =
                NAMES.stream()
                        .map(name -> cluster.member(name).endpoint())
                        .collect(Collectors.joining(","));
        Path program = Path.of(System.getProperty("kube.apiserver"));
        long begun = System.nanoTime();
        try (var server =
                new KubeApiServer(program, members.folder("apiserver"), keys, endpoints)) {
            server.awaitReady();
            System.out.printf("%s: the API server is ready after %.1f s%n", store, seconds(begun));
            Map<String, Item> confirmed = load(store, server, cluster);

            // A list may come from the API server's cache; a single object is read from the store.
            assertEquals(confirmed, server.list(KubeWriter.LABEL).items());
            for (Item item : confirmed.values()) {
                assertEquals(
                        item,
                        Item.of(server.call("GET", CONFIG_MAPS + "/" + item.name(), "").json()));
            }
            assertTrue(cluster.ctl("get", "any", "--rev=2").err().contains("compacted"));
            cluster.awaitSameHash();
            return confirmed.values().stream()
                    .map(item -> item.name() + "=" + item.count())
                    .toList();
        } finally {
            for (String name : NAMES) cluster.member(name).kill();
        }
    }

    private Cluster cluster(Path executable, Certificates keys) {
        List<String> flags = new ArrayList<>();
        for (String side : List.of("--", "--peer-")) {
            flags.add(side + "cert-file=" + keys.certificate("member"));
            flags.add(side + "key-file=" + keys.key("member"));
            flags.add(side + "trusted-ca-file=" + keys.ca());
            flags.add(side + "client-cert-auth");
        }
        Cluster cluster =
                new Cluster(members, executable)
                        .secure(
                                "--cacert=" + keys.ca(),
                                "--cert=" + keys.certificate("apiserver"),
                                "--key=" + keys.key("apiserver"));
        for (String name : NAMES) cluster.with(name, flags.toArray(String[]::new));
        return cluster.start();
    }

    /** Returns what was confirmed to the writers, once a watcher has seen the same. */
    private static Map<String, Item> load(String store, KubeApiServer server, Cluster cluster)
            throws Exception {
        List<KubeWriter> writers =
                IntStream.range(0, WRITERS)
                        .mapToObj(i -> new KubeWriter(server, "w" + i, SEED + i))
                        .toList();
        KubeMirror mirror = new KubeMirror(server);
        int steps = WRITES / WRITERS / (KILLS + 1);
        long begun = System.nanoTime();
        for (int round = 0; round <= KILLS; round++) {
            round(
                    writers,
                    steps,
                    mirror,
                    round == 0 ? Optional.empty() : Optional.of(cluster.leader()));
        }
        double seconds = seconds(begun);

        Map<String, Item> confirmed = new TreeMap<>();
        for (KubeWriter writer : writers) confirmed.putAll(writer.confirmed);
        cluster.until(() -> {
            mirror.follow();
            return mirror.items.equals(confirmed);
        });
        double[] millis =
                writers.stream()
                        .flatMap(writer -> writer.writeNanos.stream())
                        .mapToDouble(nanos -> nanos / 1e6)
                        .sorted()
                        .toArray();
        System.out.printf(
                "%s: %d writes and %d kills in %.1f s; median %.1f ms, p99 %.0f ms, longest %.0f ms; the watcher had %d events and %d lists%n",
                store,
                millis.length,
                KILLS,
                seconds,
                millis[millis.length / 2],
                millis[millis.length * 99 / 100],
                millis[millis.length - 1],
                mirror.events,
                mirror.lists);
        return confirmed;
    }

    /** The victim is killed, and started again, when a third of the round's writes are done. */
    private static void round(
            List<KubeWriter> writers, int steps, KubeMirror mirror, Optional<Member> victim)
            throws Exception {
        CountDownLatch third = new CountDownLatch(writers.size() * steps / 3);
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<?>> writing = new ArrayList<>();
            for (KubeWriter writer : writers) {
                writing.add(
                        threads.submit(() -> {
                            for (int i = 0; i < steps; i++) {
                                writer.step();
                                third.countDown();
                            }
                        }));
            }
            Future<?> watching =
                    threads.submit(() -> {
                        while (!writing.stream().allMatch(Future::isDone)) mirror.follow();
                    });
            while (!third.await(1, TimeUnit.SECONDS) && !watching.isDone()) continue;
            victim.ifPresent(Member::kill);
            victim.ifPresent(Member::start);
            for (Future<?> writer : writing) writer.get();
            watching.get();
        }
    }

    private static double seconds(long sinceNanos) {
        return (System.nanoTime() - sinceNanos) / 1e9;
    }
}
