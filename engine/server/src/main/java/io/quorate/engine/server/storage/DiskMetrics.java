package io.quorate.engine.server.storage;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;

import java.io.File;

/**
 * Exports the size of the Raft log, and the space of the file systems that hold the two stores.
 * Neither counts toward the storage quota, so etcd's metrics do not warn of a full disk.
 */
public final class DiskMetrics {
    private DiskMetrics() {}

    /** Registers the metrics, which are read at each scrape. An unknown value is NaN. */
    public static void register(
            MetricRegistry metrics,
            ServerConfig.Storage config,
            DataDirectory directory,
            RaftLog log) {
        registerStore(metrics, "log", config.log(), directory.logDir().toFile());
        registerStore(metrics, "state", config.state(), directory.stateDir().toFile());
        metrics.gauge(
                "quorate_raft_log_size_bytes", "The size of the Raft log.", () -> sizeOf(log));
    }

    private static void registerStore(
            MetricRegistry metrics, String store, String backend, File directory) {
        String[] labels = {"store", store, "backend", backend};
        metrics.gauge(
                "quorate_disk_size_bytes",
                "The size of the file system that holds a store.",
                () -> directory.exists() ? directory.getTotalSpace() : Double.NaN,
                labels);
        metrics.gauge(
                "quorate_disk_available_bytes",
                "The space available to the member on the file system that holds a store.",
                () -> directory.exists() ? directory.getUsableSpace() : Double.NaN,
                labels);
    }

    private static double sizeOf(RaftLog log) {
        try {
            return log.sizeOnDisk();
        } catch (StorageException closedOrFailed) {
            return Double.NaN;
        }
    }
}
