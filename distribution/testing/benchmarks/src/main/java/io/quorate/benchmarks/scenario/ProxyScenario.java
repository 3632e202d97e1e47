package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.MetricsSnapshot;
import io.quorate.benchmarks.process.ProcessStats;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Histogram;
import io.quorate.benchmarks.workload.WatchLoadGenerator;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Measures watch fan-out on many keys through each server's {@code grpc-proxy}, always in front of
 * a member of the first server. CPU time and memory are those of the proxy only.
 */
final class ProxyScenario implements AutoCloseable {
    private static final String READY_MESSAGE = "started gRPC proxy";
    private static final int START_TIMEOUT_SECONDS = 60;

    private static final String WATCHER_COUNT_METRIC = "etcd_debugging_mvcc_watcher_total";

    private final int port = freePort();
    private final int memberPort;
    private final Process process;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();

    private ProxyScenario(BenchmarkOptions.Server server, int memberPort) throws IOException {
        this.memberPort = memberPort;
        process =
                new ProcessBuilder(
                                server.executable().toString(),
                                "grpc-proxy",
                                "start",
                                "--endpoints=127.0.0.1:" + memberPort,
                                "--listen-addr=127.0.0.1:" + port,
                                "--advertise-client-url=127.0.0.1:" + port)
                        .redirectErrorStream(true)
                        .start();
        // Do not leak the proxy if the benchmark is interrupted.
        Runtime.getRuntime()
                .addShutdownHook(Thread.ofPlatform().unstarted(process::destroyForcibly));
        Thread.ofPlatform().daemon().name("server-output").start(this::readOutput);
    }

    private static int freePort() {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        LoadProfile setup = options.profile();
        try (ServerCluster cluster = new ServerCluster(options, options.servers().getFirst());
                ProxyScenario proxy = new ProxyScenario(server, cluster.member(0).clientPort())) {
            proxy.awaitReady();
            for (int watchers : options.watchers()) {
                try (GrpcConnections connections =
                        new GrpcConnections(proxy.port, setup.connections())) {
                    String loadLabel =
                            LoadProfile.pluralize(watchers, "watcher")
                                    + " of "
                                    + LoadProfile.pluralize(setup.keys(), "key");
                    proxy.measure(
                            new WatchLoadGenerator(
                                    watchers, setup.keys(), setup.valueBytes(), connections),
                            options,
                            report,
                            server.name(),
                            loadLabel);
                }
            }
        }
    }

    private void measure(
            WatchLoadGenerator load,
            BenchmarkOptions options,
            Report report,
            String server,
            String setup)
            throws IOException {
        ProcessStats stats = new ProcessStats(process.pid());
        Measurement.runFor(load, options.warmUp());
        long cpuNanos = stats.cpuNanos();
        long start = System.nanoTime();
        load.startMeasuring();
        Measurement.runFor(load, options.duration());
        Histogram latencies = load.stopMeasuring();
        long windowNanos = System.nanoTime() - start;
        double events = Math.max(1, latencies.count());
        cpuNanos = stats.cpuNanos() - cpuNanos;
        report.add(
                server,
                "proxy",
                setup,
                Report.Metric.REQUESTS_PER_SECOND,
                events * 1e9 / windowNanos);
        report.addLatencies(server, "proxy", setup, latencies);
        report.add(server, "proxy", setup, Report.Metric.CPU_PER_REQUEST, cpuNanos / 1e3 / events);
        double watches = MetricsSnapshot.scrape(memberPort).value(WATCHER_COUNT_METRIC);
        report.add(server, "proxy", setup, Report.Metric.WATCHES, watches);
        if (load.rejectedCount() > 0) {
            double rejectedPerSecond = load.rejectedCount() * 1e9 / windowNanos;
            report.add(server, "proxy", setup, Report.Metric.REJECTED, rejectedPerSecond);
        }
        report.add(server, "proxy", setup, Report.Metric.RSS, stats.residentBytes() / 1048576.0);
    }

    private void readOutput() {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.contains(READY_MESSAGE)) {
                    ready.complete(null);
                }
            }
            ready.completeExceptionally(new IOException("the process exited"));
        } catch (IOException e) {
            ready.completeExceptionally(e);
        }
    }

    private void awaitReady() throws IOException {
        try {
            ready.get(START_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("the proxy did not become ready", e);
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() {
        process.toHandle().destroyForcibly();
    }
}
