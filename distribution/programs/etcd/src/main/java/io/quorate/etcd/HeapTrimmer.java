package io.quorate.etcd;

import com.sun.management.HotSpotDiagnosticMXBean;

import io.quorate.engine.node.Node;

import java.lang.management.ManagementFactory;

/**
 * Returns the heap that recovery has left unused to the operating system. Loading the key index and
 * replaying the log grow the heap to several times the live data, and the periodic collection keeps
 * more than half of it free for a load that may never come (ADR 27).
 */
final class HeapTrimmer {
    /** A smaller heap is not worth a pause. */
    private static final long MIN_HEAP_BYTES = 128 << 20;

    private static final String MIN_FREE_OPTION = "MinHeapFreeRatio";
    private static final String MAX_FREE_OPTION = "MaxHeapFreeRatio";
    private static final String FREE_PERCENT = "10";

    private HeapTrimmer() {}

    /**
     * Runs a full collection that shrinks the heap to the live data, unless the pause could make
     * the node's followers start an election.
     */
    static void trim(Node node) {
        var cluster = node.cluster();
        boolean hasFollowers =
                cluster.leader() == cluster.memberId() && cluster.membership().members().size() > 1;
        if (hasFollowers || Runtime.getRuntime().totalMemory() < MIN_HEAP_BYTES) return;
        var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        String minFree = jvm.getVMOption(MIN_FREE_OPTION).getValue();
        String maxFree = jvm.getVMOption(MAX_FREE_OPTION).getValue();
        // In this order, because the minimum must never exceed the maximum.
        jvm.setVMOption(MIN_FREE_OPTION, "0");
        jvm.setVMOption(MAX_FREE_OPTION, FREE_PERCENT);
        System.gc();
        jvm.setVMOption(MAX_FREE_OPTION, maxFree);
        jvm.setVMOption(MIN_FREE_OPTION, minFree);
    }
}
