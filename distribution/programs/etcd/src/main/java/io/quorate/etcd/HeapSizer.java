package io.quorate.etcd;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;

import io.quorate.engine.node.Node;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/** Shrinks the heap after recovery, and limits its growth under load (ADR 27). */
final class HeapSizer {
    /** A smaller heap is not worth a pause. */
    private static final long MIN_HEAP_BYTES = 128 << 20;

    private static final String MIN_FREE_OPTION = "MinHeapFreeRatio";
    private static final String MAX_FREE_OPTION = "MaxHeapFreeRatio";
    private static final String TRIMMED_MAX_FREE_PERCENT = "10";

    private static final Duration MIN_INTERVAL = Duration.ofSeconds(10);
    private static final Duration MAX_INTERVAL = Duration.ofMinutes(1);

    /** About the size at which the heap of a member with little data settles. */
    private static final long SETTLED_HEAP_BYTES = 48 << 20;

    /** G1 starts marking after this many milliseconds without any collection; 0 is never. */
    private static final String IDLE_OPTION = "G1PeriodicGCInterval";

    /** Shorter than the time between young collections. */
    private static final long IDLE_MILLIS = 100;

    private HeapSizer() {}

    /**
     * Starts a thread that has G1 mark the heap whenever that {@linkplain #isDue is due}, also
     * under load, as soon as there has been no collection for 100 ms. G1 resizes the heap before it
     * reclaims the garbage that it has found, so a cycle that starts because the heap is half full
     * can only enlarge it. Has no effect if {@code G1PeriodicGCInterval} is set, or with another
     * collector.
     */
    static void limitGrowth() {
        Thread.ofVirtual()
                .name("heap-sizer")
                .start(() -> {
                    try {
                        // Waiting first keeps the management classes out of the start-up.
                        awaitDue(SETTLED_HEAP_BYTES);
                        var origin = jvm().getVMOption(IDLE_OPTION).getOrigin();
                        if (origin != VMOption.Origin.DEFAULT) return;
                        for (var collector : ManagementFactory.getGarbageCollectorMXBeans()) {
                            if (collector.getName().equals("G1 Concurrent GC")) {
                                markPeriodically(collector);
                            }
                        }
                    } catch (InterruptedException e) {
                        throw new AssertionError("unexpected interrupt", e);
                    }
                });
    }

    private static void markPeriodically(GarbageCollectorMXBean marking)
            throws InterruptedException {
        while (true) {
            long pauses = marking.getCollectionCount();
            jvm().setVMOption(IDLE_OPTION, Long.toString(IDLE_MILLIS));
            while (marking.getCollectionCount() == pauses) Thread.sleep(IDLE_MILLIS);
            jvm().setVMOption(IDLE_OPTION, "0");
            awaitDue(Runtime.getRuntime().totalMemory());
        }
    }

    private static void awaitDue(long markedHeapBytes) throws InterruptedException {
        Duration elapsed = Duration.ZERO;
        while (!isDue(elapsed, markedHeapBytes, Runtime.getRuntime().totalMemory())) {
            Thread.sleep(MIN_INTERVAL);
            elapsed = elapsed.plus(MIN_INTERVAL);
        }
    }

    /**
     * Tests whether the last cycle was a minute ago, or ten seconds if the heap has grown by an
     * eighth.
     */
    static boolean isDue(Duration elapsed, long markedHeapBytes, long heapBytes) {
        boolean grown = heapBytes - markedHeapBytes >= markedHeapBytes / 8;
        return elapsed.compareTo(grown ? MIN_INTERVAL : MAX_INTERVAL) >= 0;
    }

    private static HotSpotDiagnosticMXBean jvm() {
        return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    }

    /**
     * Runs a full collection that shrinks the heap to the live data, unless the pause could make
     * the node's followers start an election. Loading the key index and replaying the log grow the
     * heap to several times the live data. Not thread-safe.
     */
    static void trim(Node node) {
        var cluster = node.cluster();
        boolean hasFollowers =
                cluster.leader() == cluster.memberId() && cluster.membership().members().size() > 1;
        if (hasFollowers || Runtime.getRuntime().totalMemory() < MIN_HEAP_BYTES) return;
        var jvm = jvm();
        String minFree = jvm.getVMOption(MIN_FREE_OPTION).getValue();
        String maxFree = jvm.getVMOption(MAX_FREE_OPTION).getValue();
        // In this order, because the minimum must never exceed the maximum.
        jvm.setVMOption(MIN_FREE_OPTION, "0");
        jvm.setVMOption(MAX_FREE_OPTION, TRIMMED_MAX_FREE_PERCENT);
        System.gc();
        jvm.setVMOption(MAX_FREE_OPTION, maxFree);
        jvm.setVMOption(MIN_FREE_OPTION, minFree);
    }
}
