package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.Commands;
import io.quorate.benchmarks.process.ProcessStats;
import io.quorate.benchmarks.process.SelfSignedCertificate;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.report.Report.Metric;
import io.quorate.benchmarks.timing.LatencyHistogram;
import io.quorate.benchmarks.timing.Sleep;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs a Kubernetes-style workload against a cluster with mutual TLS, through etcd's Go client. The
 * workload and its output format are defined in {@code src/main/go/production}. Requires the {@code
 * go} and {@code openssl} commands.
 */
public final class ProductionScenario {
    /** Phases with fewer operations are reported without latency quantiles. */
    private static final int MIN_OPERATIONS_FOR_QUANTILES = 100;

    private ProductionScenario() {}

    public static void measure(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        Path program = Commands.buildGoProgram("production");
        Path directory = Files.createTempDirectory(options.directory(), "benchmark-");
        try {
            SelfSignedCertificate tls = SelfSignedCertificate.generate(directory);
            try (ServerCluster cluster = ServerCluster.withMutualTls(options, server, tls)) {
                Sleep.millis(options.warmUp().toMillis());
                int objects = options.keys();
                Process client =
                        new ProcessBuilder(
                                        program.toString(),
                                        "-endpoints=" + endpoints(cluster),
                                        "-cert=" + tls.certificate(),
                                        "-key=" + tls.key(),
                                        "-objects=" + objects)
                                .redirectError(ProcessBuilder.Redirect.INHERIT)
                                .start();
                String load = LoadProfile.pluralize(objects, "object");
                try {
                    recordPhases(client, cluster, report, server.name(), load);
                } finally {
                    client.destroyForcibly();
                }
                Report.Results perMember = report.resultsOf(server.name(), "per member", load);
                perMember.addBytes(
                        Metric.PEAK_RSS,
                        cluster.sum(ProcessStats::peakResidentBytes) / cluster.size());
                perMember.addBytes(
                        Metric.DISK_WRITES,
                        cluster.sum(ProcessStats::writtenBytes) / cluster.size());
            }
        } finally {
            ServerProcess.deleteRecursively(directory);
        }
    }

    private static String endpoints(ServerCluster cluster) {
        return IntStream.range(0, cluster.size())
                .mapToObj(i -> cluster.member(i).clientUrl())
                .collect(Collectors.joining(","));
    }

    private static void recordPhases(
            Process client, ServerCluster cluster, Report report, String server, String load)
            throws IOException {
        try (BufferedReader lines = client.inputReader(StandardCharsets.UTF_8);
                OutputStream acknowledgements = client.getOutputStream()) {
            long cpuNanos = cluster.sum(ProcessStats::cpuNanos);
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                double cpuMillis = (cluster.sum(ProcessStats::cpuNanos) - cpuNanos) / 1e6;
                String[] fields = line.split("\t");
                Report.Results phase = report.resultsOf(server, fields[0], load);
                phase.add(Metric.MILLIS, Long.parseLong(fields[1]) / 1e6);
                phase.add(Metric.SERVER_CPU, cpuMillis);
                LatencyHistogram latencies = new LatencyHistogram();
                for (int i = 2; i < fields.length; i++) latencies.record(Long.parseLong(fields[i]));
                if (latencies.count() >= MIN_OPERATIONS_FOR_QUANTILES) {
                    phase.add(Metric.P99, latencies.quantile(0.99) / 1e3);
                }
                cpuNanos = cluster.sum(ProcessStats::cpuNanos);
                acknowledgements.write('\n');
                acknowledgements.flush();
            }
        }
        if (client.onExit().join().exitValue() != 0) {
            throw new IOException("the workload failed on " + server + "; see the error above");
        }
    }
}
