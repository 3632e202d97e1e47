package io.quorate.benchmarks.scenario;

import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.quorate.api.proto.RangeRequest;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Sleep;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Measures the time from process start to the first linearizable Range response, and idle memory:
 * on an empty data directory, after a restart, and with keys.
 */
final class StartupScenario {
    private static final long POLL_MICROS = 500;
    private static final int POPULATE_CONNECTIONS = 4;

    private final BenchmarkOptions options;
    private final BenchmarkOptions.Server server;
    private final Report report;
    private final ServerProcess.Member member = ServerProcess.Member.allocate(1).getFirst();
    private final Path directory;

    private StartupScenario(
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            Report report,
            Path directory) {
        this.options = options;
        this.server = server;
        this.report = report;
        this.directory = directory;
    }

    static void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        if (!report.hasResultsFor(server.name())) {
            // A discarded run warms up this tool and the page cache.
            Report discardedReport = new Report(options.serverNames());
            withTempDirectory(
                    options,
                    directory ->
                            new StartupScenario(options, server, discardedReport, directory)
                                    .measureStarts(false));
        }
        withTempDirectory(
                options,
                directory ->
                        new StartupScenario(options, server, report, directory)
                                .measureStarts(true));
    }

    private interface DirectoryTask {
        void run(Path directory) throws IOException;
    }

    private static void withTempDirectory(BenchmarkOptions options, DirectoryTask task)
            throws IOException {
        Path directory = Files.createTempDirectory(options.directory(), "benchmark-");
        try {
            task.run(directory);
        } finally {
            ServerProcess.deleteRecursively(directory);
        }
    }

    private void measureStarts(boolean fullRun) throws IOException {
        int keys = options.profile().keys();
        measureStart("start", "empty", fullRun ? 1 : 0, 0);
        measureStart("restart", "empty", 0, keys);
        if (keys > 0 && fullRun) measureStart("restart", LoadProfile.pluralize(keys, "key"), 1, 0);
    }

    /**
     * Starts the server once and records its start-up time.
     *
     * @param idleSamples positive to also record idle memory
     * @param keys the number of keys to put before stopping the server
     */
    private void measureStart(String operation, String loadLabel, int idleSamples, int keys)
            throws IOException {
        try (ServerProcess process =
                new ServerProcess(server, options.serverFlags(), member, directory)) {
            awaitListener(process);
            process.awaitReady();
            try (GrpcConnections connections = new GrpcConnections(process.clientPort(), 1)) {
                sendRangeRequest(connections);
            }
            double millis = (System.nanoTime() - process.startedNanos()) / 1e6;
            double cpuMillis = process.cpuNanos() / 1e6;
            report.add(server.name(), operation, loadLabel, Report.Metric.FIRST_RESPONSE, millis);
            report.add(server.name(), operation, loadLabel, Report.Metric.CPU_MILLIS, cpuMillis);
            if (idleSamples > 0) {
                measureIdleMemory("idle after the " + operation, loadLabel, process);
            }
            if (keys == 0) return;
            try (GrpcConnections connections =
                    new GrpcConnections(process.clientPort(), POPULATE_CONNECTIONS)) {
                Rpcs.populate(connections, options.profile(), keys);
            }
            measureIdleMemory("idle after the puts", LoadProfile.pluralize(keys, "key"), process);
        }
    }

    private void measureIdleMemory(String operation, String loadLabel, ServerProcess process)
            throws IOException {
        Sleep.millis(options.idleDuration().toMillis());
        double mebibytes = process.residentBytes() / 1048576.0;
        report.add(server.name(), operation, loadLabel, Report.Metric.RSS, mebibytes);
    }

    private static void awaitListener(ServerProcess process) throws IOException {
        while (process.isAlive()) {
            try {
                new Socket(InetAddress.getLoopbackAddress(), process.clientPort()).close();
                return;
            } catch (ConnectException notListeningYet) {
                Sleep.until(System.nanoTime() + POLL_MICROS * 1_000);
            }
        }
    }

    private void sendRangeRequest(GrpcConnections connections) {
        byte[] request =
                RangeRequest.newBuilder().setKey(options.profile().key(0)).build().toByteArray();
        byte[] response =
                ClientCalls.blockingUnaryCall(
                        connections.channelFor(0), Rpcs.RANGE, CallOptions.DEFAULT, request);
        if (response.length == 0) {
            throw new IllegalStateException("the Range response has no header");
        }
    }
}
