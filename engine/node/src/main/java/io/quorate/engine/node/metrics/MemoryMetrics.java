package io.quorate.engine.node.metrics;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.metrics.MetricRegistry;

import java.util.function.DoubleSupplier;

/** Exports the size and usage of the shares of a {@link MemoryBudget}. */
public final class MemoryMetrics {
    private MemoryMetrics() {}

    /** Registers the metrics of the budget's pools. */
    public static void registerPools(MetricRegistry metrics, MemoryBudget memory) {
        for (MemoryPool pool : memory.pools()) {
            registerShare(metrics, pool.name(), pool.capacityBytes(), pool::usedBytes);
            metrics.gauge(
                    "quorate_memory_waiting_reservations",
                    "The number of reservations that are waiting for a share of the memory budget.",
                    pool::waiterCount,
                    "share",
                    pool.name());
            metrics.counter(
                    "quorate_memory_rejections_total",
                    "The total number of requests and connections rejected or aborted because a"
                            + " share of the memory budget was full.",
                    pool::rejectionCount,
                    "share",
                    pool.name());
        }
    }

    /** Registers the size and the usage of one share, both in bytes. */
    public static void registerShare(
            MetricRegistry metrics, String share, long capacityBytes, DoubleSupplier usedBytes) {
        metrics.gauge(
                "quorate_memory_capacity_bytes",
                "The size of a share of the memory budget.",
                () -> capacityBytes,
                "share",
                share);
        metrics.gauge(
                "quorate_memory_used_bytes",
                "The usage of a share of the memory budget.",
                usedBytes,
                "share",
                share);
    }
}
