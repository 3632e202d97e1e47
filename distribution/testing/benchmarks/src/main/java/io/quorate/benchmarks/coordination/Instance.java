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
 * One application JVM of the {@code coordination} benchmark. It prints {@code ready} after its
 * first write. Then it reads the name of a {@link Load} from each line of its standard input, runs
 * that load, and prints the number of operations.
 */
public final class Instance {
    static final int COUNT = 3;

    /** What the threads of each instance do. */
    enum Load {
        OWN_LOCK(1),
        SHARED_LOCK(4),
        PUT(1),
        CONCURRENT_PUTS(16);

        final int threads;

        Load(int threads) {
            this.threads = threads;
        }
    }

    private Instance() {}

    /**
     * Takes the system ({@code quorate} or {@code zookeeper}), the instance's index, its data
     * directory, the ports of all instances, and the duration of a load in milliseconds.
     */
    public static void main(String[] arguments) throws Exception {
        int index = Integer.parseInt(arguments[1]);
        Path directory = Path.of(arguments[2]);
        int[] ports = Arrays.stream(arguments[3].split(",")).mapToInt(Integer::parseInt).toArray();
        Duration loadDuration = Duration.ofMillis(Long.parseLong(arguments[4]));
        Coordinator coordinator =
                arguments[0].equals("quorate")
                        ? new EmbeddedQuorate(index, directory, ports)
                        : new EmbeddedZooKeeper(index, directory, ports);
        coordinator.put("ready-" + index).run();
        IO.println("ready");
        for (String line = IO.readln(); line != null; line = IO.readln()) {
            IO.println(run(Load.valueOf(line), loadDuration, coordinator, index));
        }
        System.exit(0);
    }

    private static long run(Load load, Duration duration, Coordinator coordinator, int index)
            throws Exception {
        long end = System.nanoTime() + duration.toNanos();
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
