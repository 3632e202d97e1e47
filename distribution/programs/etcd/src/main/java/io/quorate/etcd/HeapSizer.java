package io.quorate.etcd;

import com.sun.management.HotSpotDiagnosticMXBean;

import io.quorate.engine.node.Node;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * Shrinks the heap after recovery, and limits its growth under steady load (ADR 27). Thread-safe.
 */
final class HeapSizer {
    /** A smaller heap is not worth a pause. */
    private static final long MIN_HEAP_BYTES = 128 << 20;

    private static final String MIN_FREE_OPTION = "MinHeapFreeRatio";
    private static final String MAX_FREE_OPTION = "MaxHeapFreeRatio";
    private static final String TRIMMED_MAX_FREE_PERCENT = "10";

    /** The heap is large enough if G1 marks it less often than this. */
    private static final int MARKING_INTERVAL_SECONDS = 60;

    /** Well below the share that is free when marking starts. */
    private static final int SETTLED_MIN_FREE_PERCENT = 30;

    private HeapSizer() {}

    /**
     * Starts a thread that lowers {@code MinHeapFreeRatio} while marking is infrequent. G1 resizes
     * the heap before it reclaims the garbage that it has found, so with the options of {@code
     * bin/etcd}, every marking cycle would enlarge it. Has no effect with another collector.
     */
    static void limitGrowth() {
        Thread.ofVirtual()
                .name("heap-sizer")
                .start(() -> {
                    try {
                        // Keeps the management classes out of the start-up.
                        Thread.sleep(Duration.ofSeconds(MARKING_INTERVAL_SECONDS));
                        for (var collector : ManagementFactory.getGarbageCollectorMXBeans()) {
                            if (collector.getName().equals("G1 Concurrent GC")) {
                                adjustMinFree(collector);
                            }
                        }
                    } catch (InterruptedException e) {
                        throw new AssertionError("unexpected interrupt", e);
                    }
                });
    }

    private static void adjustMinFree(GarbageCollectorMXBean marking) throws InterruptedException {
        int configured = minFreePercent();
        int settled = Math.min(configured, SETTLED_MIN_FREE_PERCENT);
        long pauses = marking.getCollectionCount();
        for (long quietSeconds = 0; ; quietSeconds++) {
            Thread.sleep(Duration.ofSeconds(1));
            if (marking.getCollectionCount() != pauses) {
                pauses = marking.getCollectionCount();
                quietSeconds = 0;
                setMinFreePercent(configured);
            } else if (quietSeconds == MARKING_INTERVAL_SECONDS) {
                setMinFreePercent(settled);
            }
        }
    }

    private static synchronized int minFreePercent() {
        return Integer.parseInt(jvm().getVMOption(MIN_FREE_OPTION).getValue());
    }

    private static synchronized void setMinFreePercent(int percent) {
        jvm().setVMOption(MIN_FREE_OPTION, Integer.toString(percent));
    }

    private static HotSpotDiagnosticMXBean jvm() {
        return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    }

    /**
     * Runs a full collection that shrinks the heap to the live data, unless the pause could make
     * the node's followers start an election. Loading the key index and replaying the log grow the
     * heap to several times the live data.
     */
    static synchronized void trim(Node node) {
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
