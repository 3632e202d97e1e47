package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Histogram;
import io.quorate.benchmarks.workload.UnaryLoadGenerator;
import io.quorate.benchmarks.workload.Workload;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Measures linearizable reads and concurrent puts while the disk stalls. {@code strace} delays
 * every 100th fsync or fdatasync of each server thread by one second. The put latencies prove that
 * stalls occurred.
 */
final class DiskStallScenario {
    private static final int WRITER_CLIENTS = 4;
    private static final int STALL_EVERY_NTH_SYNC = 100;
    private static final int STALL_MICROS = 1_000_000;

    private DiskStallScenario() {}

    static void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        LoadProfile profile = options.profile();
        try (ServerCluster cluster = new ServerCluster(options, server, straceCommand(), 1, 1);
                GrpcConnections readConnections = cluster.connect(options, profile.connections());
                GrpcConnections writeConnections = cluster.connect(options, 1)) {
            Rpcs.populate(readConnections, profile, profile.keys());
            LoadProfile writerProfile = profile.withClients(WRITER_CLIENTS);
            UnaryLoadGenerator putLoad =
                    new UnaryLoadGenerator(
                            Workload.Kind.PUT.create(writerProfile),
                            "put",
                            writerProfile,
                            writeConnections,
                            0);
            UnaryLoadGenerator readLoad =
                    new UnaryLoadGenerator(
                            Workload.Kind.RANGE.create(profile),
                            "range",
                            profile,
                            readConnections,
                            0);
            Measurement.runFor(readLoad, options.warmUp());
            putLoad.startMeasuring();
            Measurement measurement =
                    Measurement.measure(readLoad, Duration.ZERO, options.duration(), cluster);
            Histogram putLatencies = putLoad.stopMeasuring();
            long longestGapNanos = readLoad.longestGapNanos();
            putLoad.drain();
            String serverName = server.name();
            report.add(
                    serverName,
                    "range with disk stalls",
                    profile.displayName(),
                    Report.Metric.REQUESTS_PER_SECOND,
                    measurement.requestsPerSecond());
            report.addLatencies(
                    serverName,
                    "range with disk stalls",
                    profile.displayName(),
                    measurement.latencies());
            report.add(
                    serverName,
                    "range with disk stalls",
                    profile.displayName(),
                    Report.Metric.LONGEST_GAP,
                    longestGapNanos / 1e6);
            report.addLatencies(
                    serverName, "put with disk stalls", writerProfile.displayName(), putLatencies);
            if (putLatencies.max() < STALL_MICROS * 1_000L) {
                throw new IOException(
                        "no put to " + serverName + " was stalled; try --duration 30");
            }
        }
    }

    /**
     * Returns a command prefix that traps only fsync and fdatasync, so other system calls run at
     * full speed.
     */
    private static List<String> straceCommand() throws IOException {
        requireStrace();
        String syncSyscalls = "fsync,fdatasync";
        String injectExpression = "inject=" + syncSyscalls + ":delay_enter=" + STALL_MICROS;
        return List.of(
                "strace",
                "-D", // Keeps the server a child of this process; strace becomes a grandchild.
                "-f",
                "--seccomp-bpf",
                "-qq",
                "-o",
                "/dev/null",
                "-e",
                "trace=" + syncSyscalls,
                "-e",
                injectExpression + ":when=" + STALL_EVERY_NTH_SYNC + "+" + STALL_EVERY_NTH_SYNC);
    }

    private static void requireStrace() throws IOException {
        try {
            if (new ProcessBuilder("strace", "-V").start().waitFor() == 0) return;
        } catch (InterruptedException e) {
            throw new IOException(e);
        } catch (IOException e) {
            throw new IOException("disk-stall needs strace 5.3 or newer on the PATH", e);
        }
        throw new IOException("disk-stall needs strace 5.3 or newer: strace -V failed");
    }
}
