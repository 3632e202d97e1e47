package io.quorate.benchmarks.coordination;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * One application JVM. It prints {@link #READY} after its first write. Then it runs each {@link
 * Load} that it reads from its standard input, and prints the number of operations.
 */
public final class Instance {
    static final int COUNT = 3;
    static final String READY = "ready";
    static final String QUORATE = "Quorate";
    static final String ZOOKEEPER = "ZooKeeper";
    static final Duration LOAD_DURATION = Duration.ofSeconds(8);

    /** What the threads of each instance do. */
    enum Load {
        OWN_LOCK("uncontended lock", 1),
        SHARED_LOCK("contended lock", 4),
        PUT("put, 1 thread", 1),
        CONCURRENT_PUTS("put, 16 threads", 16);

        final String label;
        final int threads;

        Load(String label, int threads) {
            this.label = label;
            this.threads = threads;
        }
    }

    private Instance() {}

    /**
     * Takes the system, the instance's index, its data directory, and the ports of all instances.
     */
    public static void main(String[] arguments) throws Exception {
        int index = Integer.parseInt(arguments[1]);
        Path directory = Path.of(arguments[2]);
        int[] ports = Arrays.stream(arguments[3].split(",")).mapToInt(Integer::parseInt).toArray();
        Coordinator coordinator =
                arguments[0].equals(QUORATE)
                        ? new EmbeddedQuorate(index, directory, ports)
                        : new EmbeddedZooKeeper(index, directory, ports);
        coordinator.put("ready-" + index).run();
        IO.println(READY);
        for (String line = IO.readln(); line != null; line = IO.readln()) {
            IO.println(run(Load.valueOf(line), coordinator, index));
        }
        System.exit(0);
    }

    private static long run(Load load, Coordinator coordinator, int index) throws Exception {
        long end = System.nanoTime() + LOAD_DURATION.toNanos();
        List<Callable<Long>> callers = new ArrayList<>();
        for (int thread = 0; thread < load.threads; thread++) {
            Coordinator.Operation operation =
                    switch (load) {
                        case OWN_LOCK -> coordinator.lock("own-" + index);
                        case SHARED_LOCK -> coordinator.lock("shared");
                        case PUT, CONCURRENT_PUTS -> coordinator.put("key-" + index + "-" + thread);
                    };
            callers.add(() -> {
                long count = 0;
                for (; System.nanoTime() - end < 0; count++) operation.run();
                return count;
            });
        }
        long total = 0;
        try (var pool = Executors.newCachedThreadPool()) {
            for (Future<Long> count : pool.invokeAll(callers)) total += count.get();
        }
        return total;
    }
}
