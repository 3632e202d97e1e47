package io.quorate.engine.service.http;

import com.sun.management.UnixOperatingSystemMXBean;

import io.quorate.api.common.Product;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.config.ServerVersion;

import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/**
 * Process and JVM metrics, under the names used by the Go and Java Prometheus clients. Values are
 * read at scrape time. Metrics that the platform does not provide are omitted.
 */
final class ProcessMetrics {
    private static final Path STATUS_FILE = Path.of("/proc/self/status");
    private static final Path LIMITS_FILE = Path.of("/proc/self/limits");
    private static final Path NETSTAT_FILE = Path.of("/proc/self/net/netstat");
    private static final double NANOS_PER_SECOND = 1e9;
    private static final double MILLIS_PER_SECOND = 1e3;
    private static final int KIB = 1024;

    private final MetricRegistry metrics;

    private ProcessMetrics(MetricRegistry metrics) {
        this.metrics = metrics;
    }

    static void register(MetricRegistry metrics) {
        ProcessMetrics processMetrics = new ProcessMetrics(metrics);
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os) {
            processMetrics.registerSystemMetrics(os);
        }
        if (Files.isReadable(STATUS_FILE)) {
            processMetrics.registerMemoryMetrics();
        }
        if (Files.isReadable(NETSTAT_FILE)) {
            processMetrics.registerNetworkMetrics();
        }
        processMetrics.registerJvmMetrics();
    }

    private void registerSystemMetrics(UnixOperatingSystemMXBean os) {
        metrics.counter(
                "process_cpu_seconds_total",
                "Total user and system CPU time spent in seconds.",
                () -> os.getProcessCpuTime() / NANOS_PER_SECOND);
        registerGauge(
                "process_open_fds",
                "Number of open file descriptors.",
                os::getOpenFileDescriptorCount);
        registerGauge(
                "process_max_fds",
                "Maximum number of open file descriptors.",
                os::getMaxFileDescriptorCount);
        registerGauge(
                "os_fd_used",
                "The number of used file descriptors.",
                os::getOpenFileDescriptorCount);
        registerGauge("os_fd_limit", "The file descriptor limit.", os::getMaxFileDescriptorCount);
    }

    private void registerMemoryMetrics() {
        registerGauge(
                "process_resident_memory_bytes",
                "Resident memory size in bytes.",
                () -> readProcStatusBytes("VmRSS:"));
        registerGauge(
                "process_virtual_memory_bytes",
                "Virtual memory size in bytes.",
                () -> readProcStatusBytes("VmSize:"));
        registerGauge(
                "process_virtual_memory_max_bytes",
                "Maximum amount of virtual memory available in bytes.",
                ProcessMetrics::addressSpaceLimitBytes);
    }

    /** Registers the network counters, which cover the process's whole network namespace. */
    private void registerNetworkMetrics() {
        metrics.counter(
                "process_network_receive_bytes_total",
                "Number of bytes received by the process over the network.",
                () -> readNetstatCounter("InOctets"));
        metrics.counter(
                "process_network_transmit_bytes_total",
                "Number of bytes sent by the process over the network.",
                () -> readNetstatCounter("OutOctets"));
    }

    private void registerJvmMetrics() {
        double startTimeSeconds =
                ManagementFactory.getRuntimeMXBean().getStartTime() / MILLIS_PER_SECOND;
        registerGauge(
                "process_start_time_seconds",
                "Start time of the process since unix epoch in seconds.",
                () -> startTimeSeconds);
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        registerMemoryArea("heap", memory::getHeapMemoryUsage);
        registerMemoryArea("nonheap", memory::getNonHeapMemoryUsage);
        registerGauge(
                "jvm_threads_current",
                "Current number of platform threads in the JVM.",
                ManagementFactory.getThreadMXBean()::getThreadCount);
        for (GarbageCollectorMXBean gc : ManagementFactory.getGarbageCollectorMXBeans()) {
            metrics.counter(
                    "jvm_gc_collections_total",
                    "Total number of garbage collections.",
                    gc::getCollectionCount,
                    "gc",
                    gc.getName());
            metrics.counter(
                    "jvm_gc_collection_seconds_total",
                    "Total time spent in garbage collections, in seconds.",
                    () -> gc.getCollectionTime() / MILLIS_PER_SECOND,
                    "gc",
                    gc.getName());
        }
        metrics.gauge(
                "quorate_build_info",
                "The product and its version, and the Quorate release on which it is built.",
                () -> 1,
                "product",
                Product.CURRENT.title(),
                "version",
                ServerVersion.productVersion(),
                "release",
                ServerVersion.release());
        metrics.gauge(
                "jvm_info",
                "Vendor and version of the Java runtime.",
                () -> 1,
                "vendor",
                System.getProperty("java.vm.vendor"),
                "version",
                Runtime.version().toString());
    }

    private void registerMemoryArea(String area, Supplier<MemoryUsage> usage) {
        metrics.gauge(
                "jvm_memory_used_bytes",
                "Used JVM memory in bytes.",
                () -> usage.get().getUsed(),
                "area",
                area);
        metrics.gauge(
                "jvm_memory_max_bytes",
                "Maximum JVM memory in bytes, or -1 if unbounded.",
                () -> usage.get().getMax(),
                "area",
                area);
    }

    private void registerGauge(String name, String help, DoubleSupplier value) {
        metrics.gauge(name, help, value);
    }

    /** Returns a size from {@code /proc/self/status}, converted from KiB to bytes. */
    private static double readProcStatusBytes(String field) {
        try {
            for (String line : Files.readAllLines(STATUS_FILE)) {
                if (line.startsWith(field)) {
                    return Double.parseDouble(line.replaceAll("\\D", "")) * KIB;
                }
            }
        } catch (IOException e) {
            return Double.NaN; // Prometheus uses NaN for an unknown value
        }
        return Double.NaN;
    }

    /** Returns the soft limit of the address space, or 2^64 if it is unlimited. */
    private static double addressSpaceLimitBytes() {
        try {
            for (String line : Files.readAllLines(LIMITS_FILE)) {
                if (line.startsWith("Max address space")) {
                    String softLimit =
                            line.substring("Max address space".length()).strip().split(" ")[0];
                    return softLimit.equals("unlimited")
                            ? Math.pow(2, 64)
                            : Double.parseDouble(softLimit);
                }
            }
        } catch (IOException e) {
            return Double.NaN;
        }
        return Double.NaN;
    }

    /**
     * Returns an {@code IpExt} counter from {@code /proc/self/net/netstat}, where one line lists
     * the names and the next one the values.
     */
    private static double readNetstatCounter(String name) {
        try {
            String[] names = null;
            for (String line : Files.readAllLines(NETSTAT_FILE)) {
                if (!line.startsWith("IpExt:")) continue;
                String[] fields = line.split(" ");
                if (names == null) {
                    names = fields;
                    continue;
                }
                int column = Arrays.asList(names).indexOf(name);
                return column < 0 ? Double.NaN : Double.parseDouble(fields[column]);
            }
        } catch (IOException e) {
            return Double.NaN;
        }
        return Double.NaN;
    }
}
