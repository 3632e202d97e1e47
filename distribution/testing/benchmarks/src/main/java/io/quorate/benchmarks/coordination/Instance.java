package io.quorate.benchmarks.coordination;

import com.sun.management.ThreadMXBean;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

import javax.management.JMException;
import javax.management.ObjectName;

/**
 * One application JVM of the {@code coordination} benchmark. It prints {@code ready} after its
 * first write. Then it reads the name of a {@link Load} from each line of its standard input, runs
 * that load, and prints the number of operations. For a question mark and the name of a {@link
 * Counter}, it prints its value.
 */
public final class Instance {
    /** ZooKeeper needs a port each for the quorum, for elections and for clients. */
    static final int PORTS_EACH = 3;

    /** Its threads never exit, because Linux would forget their context switches. */
    private static final ExecutorService CALLERS =
            Executors.newFixedThreadPool(Load.CONCURRENT_PUTS.threads);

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

    /** What only the JVM can count. */
    enum Counter {
        ALLOCATED_BYTES,
        LOG_INDEX,
        COMPILED_METHODS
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
            IO.println(
                    line.startsWith("?")
                            ? read(Counter.valueOf(line.substring(1)), coordinator)
                            : run(Load.valueOf(line), loadDuration, coordinator, index));
        }
        System.exit(0);
    }

    private static long read(Counter counter, Coordinator coordinator) throws Exception {
        return switch (counter) {
            case ALLOCATED_BYTES ->
                    ManagementFactory.getPlatformMXBean(ThreadMXBean.class)
                            .getTotalThreadAllocatedBytes();
            case LOG_INDEX -> coordinator.logIndex();
            case COMPILED_METHODS -> compiledMethods();
        };
    }

    /** Counts the methods in the code cache. A line has an ID, a tier, a state and a method. */
    private static long compiledMethods() throws JMException {
        var commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
        Object list =
                ManagementFactory.getPlatformMBeanServer()
                        .invoke(commands, "compilerCodelist", new Object[0], new String[0]);
        return list.toString()
                .lines()
                .map(line -> line.split(" ", -1))
                .filter(fields -> fields.length > 3 && fields[1].matches("[234]"))
                .map(fields -> fields[3])
                .distinct()
                .count();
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
        for (Future<Long> count : CALLERS.invokeAll(callers)) total += count.get();
        return total;
    }
}
