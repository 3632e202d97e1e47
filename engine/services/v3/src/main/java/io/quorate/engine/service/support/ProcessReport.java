package io.quorate.engine.service.support;

import io.quorate.api.common.MemberScope;
import io.quorate.engine.node.config.ServerVersion;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Describes this process. Thread-safe. */
public final class ProcessReport {
    private static final int MAX_FRAMES = 48;
    private static final Duration PROBE_TIME = Duration.ofMillis(500);

    private ProcessReport() {}

    /** Returns the versions of the software and the size of the host, by their names. */
    public static Map<String, String> versions() {
        Runtime runtime = Runtime.getRuntime();
        Map<String, String> versions = new LinkedHashMap<>();
        versions.put("Product", ServerVersion.describeProduct());
        versions.put("etcd API", ServerVersion.ETCD);
        versions.put("Java", Runtime.version() + ", " + System.getProperty("java.vendor"));
        versions.put("System", System.getProperty("os.name") + " " + System.getProperty("os.arch"));
        versions.put("Processors", Integer.toString(runtime.availableProcessors()));
        versions.put("Max heap", (runtime.maxMemory() >> 20) + " MiB");
        // Only switches and sizes, because any other option could hold a secret.
        versions.put(
                "JVM options",
                ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                        .filter(option ->
                                option.matches("-XX:[+-]\\w+|-X(m[nsx]|ss|X:\\w+=)\\d+\\w?"))
                        .collect(Collectors.joining(" ")));
        return versions;
    }

    /** Returns the {@link #versions} as lines. */
    public static List<String> versionLines() {
        return versions().entrySet().stream()
                .map(entry -> entry.getKey() + ": " + entry.getValue())
                .toList();
    }

    /** Returns the stacks of the platform threads. */
    static List<String> threads() {
        List<String> lines = new ArrayList<>();
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        for (ThreadInfo thread : threads.dumpAllThreads(false, false, MAX_FRAMES)) {
            String owner = thread.getLockOwnerName();
            lines.add(
                    "\"%s\" %s, %d ms of CPU time%s"
                            .formatted(
                                    thread.getThreadName(),
                                    thread.getThreadState(),
                                    threads.getThreadCpuTime(thread.getThreadId()) / 1_000_000,
                                    owner == null ? "" : ", waits for \"" + owner + "\""));
            for (StackTraceElement frame : thread.getStackTrace()) lines.add("\tat " + frame);
            lines.add("");
        }
        return lines;
    }

    /**
     * Keeps a thread busy for half a second, and returns the percentage of a core that it got. That
     * covers quotas, other processes and the hypervisor alike. Blocks.
     */
    static int measureCpuShare() {
        return CompletableFuture.supplyAsync(
                        ProcessReport::spin, MemberScope.daemonThread("cpu-probe")::start)
                .join();
    }

    private static int spin() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        if (!threads.isThreadCpuTimeEnabled()) return 100;
        long startNanos = System.nanoTime();
        long startCpuNanos = threads.getCurrentThreadCpuTime();
        while (System.nanoTime() - startNanos < PROBE_TIME.toNanos()) Thread.onSpinWait();
        long cpuNanos = threads.getCurrentThreadCpuTime() - startCpuNanos;
        return (int) (100 * cpuNanos / (System.nanoTime() - startNanos));
    }
}
