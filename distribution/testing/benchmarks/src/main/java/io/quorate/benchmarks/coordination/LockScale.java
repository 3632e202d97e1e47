package io.quorate.benchmarks.coordination;

import io.quorate.api.client.Client;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.server.QuorateServer;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Measures what many locks, waiters and recipes cost one client and its embedded member. */
public final class LockScale {
    private static final int MANY = 100_000;
    private static final int RECIPES = 1_000;
    private static final int UPDATERS = 40;
    private static final int UPDATES_EACH = 25;

    private final String route;
    private final Client client;

    private LockScale(String route, Client client) {
        this.route = route;
        this.client = client;
    }

    /** Runs the benchmark. The argument is a new data directory. */
    public static void main(String[] arguments) throws Exception {
        String clientUrl = freeUrl();
        String peerUrl = freeUrl();
        try (QuorateServer server =
                QuorateServer.builder()
                        .set("data-dir", Path.of(arguments[0]))
                        .set("listen-client-urls", clientUrl)
                        .set("advertise-client-urls", clientUrl)
                        .set("listen-peer-urls", peerUrl)
                        .set("initial-advertise-peer-urls", peerUrl)
                        .set("initial-cluster", "default=" + peerUrl)
                        .start()) {
            server.ready().join();
            try (Client client = server.client()) {
                new LockScale("in-process", client).run();
            }
            try (Client client = Client.connect(ClientConfig.of(clientUrl))) {
                new LockScale("socket", client).run();
            }
        }
    }

    private static String freeUrl() throws IOException {
        try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return "http://localhost:" + socket.getLocalPort();
        }
    }

    /** Closing the unrelated lock throws if the load has cost the client its session. */
    private void run() throws InterruptedException, ExecutionException {
        FencedLock unrelated = client.lock(route + "/unrelated");
        for (int count : List.of(MANY / 10, MANY)) waiters(count);
        for (int count : List.of(MANY / 100, MANY)) heldLocks(count);
        updates();
        recipes();
        unrelated.close();
    }

    private void waiters(int count) throws InterruptedException, ExecutionException {
        Duration before = cpuTime();
        inParallel(count, _ -> client.lock(route + "/hot").close());
        report(
                count + " waiters: CPU time for each, µs",
                cpuTime().minus(before).toNanos() / 1e3 / count);
    }

    private void heldLocks(int count) throws InterruptedException, ExecutionException {
        var locks = new FencedLock[count];
        long before = usedHeap();
        inParallel(count, i -> locks[i] = client.lock(route + "/held/" + i));
        if (count == MANY) {
            report(
                    count + " held locks: heap for each, KiB",
                    (usedHeap() - before) / 1024.0 / count);
        }
        FencedLock broken = locks[count - 1];
        client.kv()
                .delete(client.kv().prefix(broken.name() + "/").getFirst().getKey().toStringUtf8());
        long start = System.nanoTime();
        while (broken.isHeld()) Thread.sleep(1);
        report(
                count + " held locks: time to notice a deletion, s",
                (System.nanoTime() - start) / 1e9);
        inParallel(count - 1, i -> locks[i].close());
    }

    private void updates() throws InterruptedException, ExecutionException {
        long before = client.maintenance().status().getRaftIndex();
        inParallel(
                UPDATERS,
                _ -> {
                    for (int i = 0; i < UPDATES_EACH; i++) {
                        client.kv().update(route + "/counter", old -> old.orElse("") + "x");
                    }
                });
        double entries = (double) client.maintenance().status().getRaftIndex() - before;
        report(
                UPDATERS + " threads: log entries for each update",
                entries / UPDATERS / UPDATES_EACH);
    }

    private void recipes() {
        for (int i = 0; i < RECIPES; i++) {
            client.cache(route + "/cached/" + i + "/");
            client.register(route + "/registered/" + i, "");
        }
        long threads =
                Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> thread.getName().startsWith("quorate-client"))
                        .count();
        report(RECIPES + " caches and registrations: the client's threads", (double) threads);
    }

    private void report(String measure, double value) {
        System.out.printf("%-12s %-58s %8.2f%n", route, measure, value);
    }

    private static void inParallel(int count, IntConsumer call)
            throws InterruptedException, ExecutionException {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<?>> tasks =
                    IntStream.range(0, count)
                            .<Future<?>>mapToObj(i -> threads.submit(() -> call.accept(i)))
                            .toList();
            for (Future<?> task : tasks) task.get();
        }
    }

    private static Duration cpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    private static long usedHeap() {
        var memory = ManagementFactory.getMemoryMXBean();
        memory.gc();
        return memory.getHeapMemoryUsage().getUsed();
    }
}
