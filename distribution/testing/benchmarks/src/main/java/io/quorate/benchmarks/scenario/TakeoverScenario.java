package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.Commands;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.Report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Compares a start on an etcd data directory with etcd's own snapshot restore and start on the same
 * data. The last server must be etcd, with {@code etcdctl} and {@code etcdutl} next to it; it
 * writes the data for every round. The time ends with the first linearizable response.
 */
final class TakeoverScenario {
    private static final String QUOTA_FLAG = "--quota-backend-bytes=" + (8L << 30);

    private TakeoverScenario() {}

    static void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        BenchmarkOptions.Server etcd = options.servers().getLast();
        LoadProfile profile = options.profile();
        ServerProcess.Member member = ServerProcess.Member.allocate(1).getFirst();
        Path directory = Files.createTempDirectory(options.directory(), "benchmark-");
        Path dataDir = directory.resolve("data");
        String snapshot = directory.resolve("snapshot.db").toString();
        boolean restores = server.equals(etcd);
        try {
            long revision;
            try (var source = new ServerProcess(etcd, List.of(QUOTA_FLAG), member, directory)) {
                source.awaitReady();
                try (var client = new GrpcConnections(member.clientPort(), profile.connections())) {
                    Rpcs.populate(client, profile, profile.keys());
                    revision = Rpcs.revision(client.channelFor(0), false);
                }
                if (restores) {
                    String endpoints = "--endpoints=127.0.0.1:" + member.clientPort();
                    runTool(etcd, "etcdctl", endpoints, "snapshot", "save", snapshot);
                }
            }
            System.err.printf(
                    "etcd's database has %d MiB%n",
                    Files.size(dataDir.resolve("member/snap/db")) >> 20);
            if (restores) ServerProcess.deleteRecursively(dataDir);
            long start = System.nanoTime();
            if (restores) {
                runTool(
                        etcd,
                        "etcdutl",
                        "snapshot",
                        "restore",
                        snapshot,
                        "--data-dir=" + dataDir,
                        "--name=" + member.name(),
                        "--initial-cluster=" + member.name() + "=" + member.peerUrl(),
                        "--initial-advertise-peer-urls=" + member.peerUrl());
            }
            List<String> flags = new ArrayList<>(List.of(QUOTA_FLAG));
            if (!restores) flags.addAll(options.serverFlags());
            try (var process = new ServerProcess(server, flags, member, directory)) {
                process.awaitReady();
                try (var client = new GrpcConnections(member.clientPort(), 1)) {
                    if (Rpcs.revision(client.channelFor(0), false) != revision) {
                        throw new IOException(server.name() + " is not at revision " + revision);
                    }
                }
                double millis = (System.nanoTime() - start) / 1e6;
                double mebibytes = process.residentBytes() / 1048576.0;
                String load = LoadProfile.pluralize(profile.keys(), "key");
                report.add(server.name(), "takeover", load, Report.Metric.FIRST_RESPONSE, millis);
                report.add(server.name(), "takeover", load, Report.Metric.RSS, mebibytes);
            }
        } finally {
            ServerProcess.deleteRecursively(directory);
        }
    }

    private static void runTool(BenchmarkOptions.Server etcd, String tool, String... arguments)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.addFirst(etcd.executable().resolveSibling(tool).toString());
        Commands.run(command);
    }
}
