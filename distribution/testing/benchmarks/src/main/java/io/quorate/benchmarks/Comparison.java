package io.quorate.benchmarks;

import static io.quorate.benchmarks.report.Report.Metric.ANONYMOUS;
import static io.quorate.benchmarks.report.Report.Metric.CPU_PER_REQUEST;
import static io.quorate.benchmarks.report.Report.Metric.DISK_WRITES;
import static io.quorate.benchmarks.report.Report.Metric.MACHINE_CPU;
import static io.quorate.benchmarks.report.Report.Metric.MILLIS;
import static io.quorate.benchmarks.report.Report.Metric.P50;
import static io.quorate.benchmarks.report.Report.Metric.P99;
import static io.quorate.benchmarks.report.Report.Metric.PEAK_RSS;
import static io.quorate.benchmarks.report.Report.Metric.RSS;

import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.report.Report;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The published comparison with etcd: a fixed selection from the results of other scenarios. The
 * servers are Quorate, etcd and, optionally, Quorate without an AOT cache. Lower is better in every
 * row.
 */
final class Comparison {
    /**
     * A run of another scenario.
     *
     * @param arguments its command line, without the servers
     * @param quorateArguments additional arguments for Quorate
     */
    private record Part(String title, String arguments, String quorateArguments, List<Row> rows) {
        Part(String title, String arguments, String quorateArguments, Row... rows) {
            this(title, arguments, quorateArguments, List.of(rows));
        }
    }

    /**
     * A published result.
     *
     * @param suffix follows both the operation and the part's title
     */
    private record Row(String label, String operation, Report.Metric metric, String suffix) {
        Row(String label, String operation, Report.Metric metric) {
            this(label, operation, metric, "");
        }

        Row with(String suffix) {
            return new Row(label, operation, metric, suffix);
        }
    }

    private static final String XODUS =
            "--server-flag --storage-log=xodus --server-flag --storage-state=xodus";

    private static final String LATENCY = "latency --rtt-ms 20,2 --fsync-ms 0,2";
    private static final String SLOW_FSYNC = ", 2 ms RTT, fsync +2 ms";

    private static final String RESUME = "resume, one key each";

    private static final Row LEADER_PUT =
            new Row("Put through the leader", "put through the leader", P50);
    private static final Row CPU_USE = new Row("CPU use of the machine", "all", MACHINE_CPU);

    private static final List<Row> LATENCY_ROWS =
            List.of(
                    LEADER_PUT,
                    new Row("Put through a follower", "put through a follower", P50),
                    new Row("Get on the leader", "get on the leader", P50),
                    new Row("Get on a follower", "get on a follower", P50),
                    new Row(
                            "Put until the event on a follower",
                            "put until the event on a follower",
                            P50),
                    new Row(
                            "Lock and unlock through a follower",
                            "lock and unlock through a follower",
                            P50),
                    new Row("Renewal through a follower", "renewal through a follower", P50),
                    CPU_USE);

    private static final List<Part> PARTS =
            List.of(
                    new Part(
                            "Kubernetes workload",
                            "production",
                            "",
                            new Row("100 new TLS connections", "new connection", MILLIS),
                            new Row("60,000 creates", "create", MILLIS),
                            new Row("Create latency, p99", "create", P99),
                            new Row("30,000 updates", "read-modify-write", MILLIS),
                            new Row("30,000 gets", "get", MILLIS),
                            new Row("3 paginated lists", "paginated list", MILLIS),
                            new Row("2 unpaginated lists", "unpaginated list", MILLIS),
                            new Row("Watch of 20,000 past revisions", "watch history", MILLIS),
                            new Row("Snapshot", "snapshot", MILLIS),
                            new Row("Compaction", "compaction", MILLIS),
                            new Row("Peak RSS per member", "per member", PEAK_RSS),
                            new Row("Written per member", "per member", DISK_WRITES)),
                    new Part(
                            "Kubernetes workload on xodus",
                            "production",
                            XODUS,
                            new Row("60,000 creates", "create", MILLIS),
                            new Row("30,000 updates", "read-modify-write", MILLIS),
                            new Row("30,000 gets", "get", MILLIS),
                            new Row("3 paginated lists", "paginated list", MILLIS)),
                    new Part(
                            "Light load",
                            "light",
                            "",
                            freshAndWarm(
                                    "",
                                    List.of(
                                            new Row("Put latency, median", "put", P50),
                                            new Row("Put latency, p99", "put", P99),
                                            new Row("CPU time per put", "put", CPU_PER_REQUEST),
                                            new Row("CPU time per get", "get", CPU_PER_REQUEST),
                                            new Row(
                                                    "CPU time per renewal",
                                                    "renewal",
                                                    CPU_PER_REQUEST),
                                            new Row(
                                                    "CPU use of the machine, during puts",
                                                    "put",
                                                    MACHINE_CPU),
                                            new Row("RSS of three members", "all", RSS)))),
                    new Part(
                            "6 MB of data",
                            "footprint",
                            "",
                            new Row("Anonymous memory after a burst", "after a burst", ANONYMOUS),
                            new Row("Anonymous memory, settled", "settled", ANONYMOUS)),
                    new Part("Latency", LATENCY, "", freshAndWarm(", 20 ms RTT", LATENCY_ROWS)),
                    new Part("Latency", LATENCY, "", freshAndWarm(SLOW_FSYNC, LATENCY_ROWS)),
                    new Part(
                            "Latency on xodus",
                            LATENCY,
                            XODUS + " --warm-up-requests 0",
                            LEADER_PUT.with(SLOW_FSYNC + ", fresh"),
                            CPU_USE.with(SLOW_FSYNC + ", fresh")),
                    new Part(
                            "Failover",
                            "failover --kills 1",
                            "",
                            new Row(
                                    "First put after the leader is killed",
                                    "failover, first put",
                                    MILLIS)),
                    new Part(
                            "2,000 resumed watches",
                            "scale --phases resume-key",
                            "",
                            new Row("60 MB of other history", RESUME, MILLIS),
                            new Row("With the restart", RESUME + ", with the start", MILLIS)),
                    new Part(
                            "2,000 resumed watches",
                            "scale --phases resume-key --history-mb 600",
                            "",
                            new Row("600 MB of other history", RESUME, MILLIS)),
                    new Part(
                            "One million keys",
                            "scale --phases load,kill,compact,join",
                            "",
                            new Row("Restart after SIGKILL", "start after SIGKILL", MILLIS),
                            new Row("Anonymous memory after it", "start after SIGKILL", ANONYMOUS),
                            new Row("Compaction of 100,000 versions", "compaction of 10%", MILLIS),
                            new Row(
                                    "Put latency meanwhile, p99",
                                    "put during compaction of 10%",
                                    P99),
                            new Row("New member caught up", "join", MILLIS)));

    private Comparison() {}

    private static List<Row> freshAndWarm(String conditions, List<Row> rows) {
        List<Row> result = new ArrayList<>();
        for (String age : List.of(", fresh", ", warm")) {
            for (Row row : rows) result.add(row.with(conditions + age));
        }
        return result;
    }

    /**
     * Measures one round. The servers alternate within it, so that ratios see the same machine.
     * Parts that differ only for Quorate share one run of etcd.
     */
    static void measureRound(BenchmarkOptions options, int round, Report report)
            throws IOException {
        Map<List<String>, Report> resultsByArguments = new HashMap<>();
        for (Part part : PARTS) {
            for (BenchmarkOptions.Server server : options.serversInRound(round)) {
                System.err.printf("%s, %s%n", part.title, server.name());
                List<String> arguments = argumentsOf(part, options, server);
                Report results = resultsByArguments.get(arguments);
                if (results == null) {
                    results = new Report(List.of(server.name()));
                    Main.measure(BenchmarkOptions.parse(arguments), server, results);
                    resultsByArguments.put(arguments, results);
                }
                for (Row row : part.rows) {
                    report.resultsOf(server.name(), row.label, part.title + row.suffix)
                            .add(
                                    row.metric,
                                    results.lastValue(row.operation + row.suffix, row.metric));
                }
            }
        }
    }

    private static List<String> argumentsOf(
            Part part, BenchmarkOptions options, BenchmarkOptions.Server server) {
        boolean isQuorate = !server.equals(options.servers().get(1));
        String arguments = part.arguments + " " + (isQuorate ? part.quorateArguments : "");
        List<String> args = new ArrayList<>(List.of(arguments.split(" ")));
        args.addAll(List.of("--server", server.name() + "=" + server.executable()));
        args.addAll(List.of("--dir", options.directory().toString()));
        return args;
    }
}
