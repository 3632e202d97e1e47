package io.quorate.benchmarks;

import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.config.ReportOptions;
import io.quorate.benchmarks.config.StorageOptions;
import io.quorate.benchmarks.report.MarkdownTables;
import io.quorate.benchmarks.report.ProgressDisplay;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.report.ResultFile;
import io.quorate.benchmarks.report.StorageResults;
import io.quorate.benchmarks.scenario.BenchmarkRunner;
import io.quorate.benchmarks.storage.MemberBenchmark;
import io.quorate.benchmarks.storage.RaftLogBenchmark;
import io.quorate.benchmarks.storage.StateStoreBenchmark;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Entry point of the benchmark tool. */
public final class Main {
    private static final String USAGE =
"""
Usage: run SCENARIO --server NAME=FILE [--server NAME=FILE] [options]
       run state | log --backend NAME [options]
       run member --server NAME=FILE [options]
       run all --etcd FILE [options]
       run report [options]
       run jmh [JMH options]

In every round, each server starts on a fresh data directory. With two servers, the order
alternates between rounds and the first is compared with the second. A LIST is comma-separated,
and every combination is measured. Defaults are in parentheses.

Scenarios:
load             throughput and latency of unary requests
  --workloads LIST    in order, any of put, range, serializable, prefix (1,000 keys each),
                      txn (half puts, half reads), kubernetes (conditional updates, reads,
                      lists and a watch) (put,range,serializable)
  --connections LIST  HTTP/2 connections (4)
  --clients LIST      requests in flight, over all connections (64)
  --key-bytes LIST    key size (16)
  --value-bytes LIST  value size (256)
  --keys N            distinct keys (10000)
  --rate LIST         requests per second in an open loop, with latency measured from the
                      scheduled time (closed loop)
  --members N         cluster size (1)
  --target WHICH      members that receive requests: all or leader (all)
  --warm-up SECONDS   unmeasured time before the measurement (5)
  --duration SECONDS  measurement window (10)
  --total N           measure N requests instead of a duration
  --rounds N          times each server is started and measured (3)
production       a Kubernetes-style workload on --keys (60000) objects of 2 to 6 kB, through
                 etcd's Go client, on --members (3) with mutual TLS; requires go and openssl
steady           puts and reads at a fixed rate and 100 watches, from cluster start
  --rate LIST         puts per second, each on a new cluster (100,500,2000)
  --members N         cluster size (3)
  --warm-up SECONDS   time since the start that is excluded from the statistics (10)
restart          steady at --rate (500) during a rolling restart
gap              steady for --duration (600) on --keys (1000000) revisions, with a
                 snapshot download and a compaction
idle             CPU and memory of --members (3) without clients
json             load with --workloads (put,range) over gRPC, then as JSON over HTTP/1.1
  --clients LIST      clients, with one HTTP connection each (100)
watch            fan-out: repeatedly puts a key and waits until all watchers have the event
  --watchers LIST     watchers of the key, on one stream per connection (1000)
proxy            watch on --keys (100) through each server's grpc-proxy, in front of a
                 member of the first server
keepalive        lease renewals, on one stream per client
  --leases N          number of leases (1000)
v2               v2 API puts and gets
  --clients LIST      clients, with one HTTP connection each (100)
neighbour        puts with and without a noisy neighbour that sends 10,000 puts per second
                 against a rate limit of 1,000 (--limits, Quorate only)
  --clients LIST      requests in flight (100)
snapshot         snapshot download of a database with --keys (100000)
backup           puts from --clients (100) on --members (3) without and with --backup-url;
                 then kills all members and restores the backup (Quorate only)
fsyncs           WAL fsyncs per put, with --clients (1,10,100,1000)
start            time from process start to the first Range response, and idle memory
  --keys N            also restart with N keys (0)
  --rounds N          number of rounds (5)
  --idle SECONDS      idle time before memory is read (5)
memory           start with 1000000 keys and one round
failover         time from killing the leader to the next successful request
  --members N         cluster size (3)
  --kills N           leader kills per round, without and with peer TLS (5)
catch-up         time for an empty member to catch up with --keys (1000000)
takeover         a start on etcd's data of --keys (780000) against the restore and start
                 of etcd, which is the last --server
compaction       puts before and during the compaction of --keys (500000) revisions
defragmentation  puts before and during the defragmentation of --keys (400000)
disk-stall       reads and puts while some fsyncs take a second; requires strace

Memory scenarios; set the limit with --server-flag --memory-limit=512MiB:
overload         large lists, deletes, puts, watches and v2 requests at once, on --keys
                 (1000000) small keys, for --duration (600); then kill -9 and restart
list             --clients (16) concurrent lists of --keys (50000) with --value-bytes (4000)
key-capacity     writes 16-byte keys with --value-bytes (100) until the member rejects them
connection-capacity
                 opens up to --watchers (19000) connections with one idle watch each
footprint        500 puts per second for --duration (60) on three members that hold --keys
                 (25000) with --value-bytes (4000)

Options of all scenarios:
  --server-flag FLAG  flag passed to every server; repeatable
  --busy-loops N      spinning threads that compete with the servers for CPU (none)
  --seconds N         time budget; rounds that would exceed it are skipped
  --dir DIR           parent of the data directories (the system's temporary directory)
  --json FILE         also write the results as JSON

Storage benchmarks:
state            a plugin's state store: put, get, range, open, compaction, disk usage
log              a plugin's Raft log, compared with pwrite and fdatasync in C
member           like state, but against a whole server
  --keys N            number of records (1000000)
  --value-bytes N     value size (300)
  --batch N           records per commit (1000)
  --clients N         requests in flight, for member (256)
  --rounds N          number of rounds, for log (25)
  --deletes no        skip deletes, compaction and defragmentation, for member
  --setting KEY=VALUE plugin setting; repeatable
  --dir DIR, --json FILE  as above

Suite and reports:
all              runs the standard suite and updates the published tables
  --etcd FILE         etcd binary to compare with
  --quorate FILE      Quorate's bin/etcd (the one in the build's tarball directory)
  --seconds N         approximate time budget (3480)
  --out DIR           directory for results (docs/reference/performance)
  --page FILE         page with tables to update (docs/reference/performance.md)
  --dir DIR           as above
report           prints stored results as Markdown tables
  --from DIR          directory of results (docs/reference/performance)
  --into FILE         update the tables in this page instead of printing them
jmh              runs the microbenchmarks; see the README
""";

    private Main() {}

    public static void main(String[] args) throws Exception {
        try {
            run(List.of(args));
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.err.println("run without arguments to list the commands and options");
            System.exit(2);
        } catch (IOException e) {
            System.err.println("failed: " + e.getMessage());
            System.exit(1);
        }
        System.exit(0);
    }

    private static void run(List<String> args) throws IOException, InterruptedException {
        if (args.isEmpty()) {
            System.err.print(USAGE);
            System.exit(2);
        }
        switch (args.getFirst()) {
            case "state", "log", "member" -> runStorageBenchmark(args);
            case "all" -> runSuite(args.subList(1, args.size()));
            case "report" -> report(ReportOptions.parse(args, BenchmarkOptions.home()));
            default -> runScenario(BenchmarkOptions.parse(args));
        }
    }

    private static void runScenario(BenchmarkOptions options) throws IOException {
        double estimatedSeconds =
                options.rounds() * options.servers().size() * options.estimatedRoundSeconds();
        Report report;
        try (ProgressDisplay progress =
                ProgressDisplay.onStandardError(estimatedSeconds, Double.MAX_VALUE)) {
            report =
                    BenchmarkRunner.run(
                            options, BenchmarkRunner.scenarioFor(options.mode()), progress);
        }
        System.out.print(report.toTextTable());
        if (options.jsonFile().isPresent()) {
            Files.writeString(options.jsonFile().get(), report.json(RunMetadata.of(options)));
        }
    }

    private static void runSuite(List<String> args) throws IOException {
        BenchmarkSuite.Config config = BenchmarkSuite.Config.parse(args, BenchmarkOptions.home());
        List<String> failures = BenchmarkSuite.run(config);
        if (Files.exists(config.reportPage())) {
            report(new ReportOptions(config.resultsDirectory(), Optional.of(config.reportPage())));
        }
        if (failures.isEmpty()) return;
        throw new IOException("some benchmarks did not complete:\n" + String.join("\n", failures));
    }

    private static void report(ReportOptions options) throws IOException {
        List<ResultFile> resultFiles = ResultFile.readAll(options.resultsDirectory());
        if (options.pageFile().isPresent()) {
            Path page = options.pageFile().get();
            Files.writeString(
                    page,
                    MarkdownTables.updatePage(
                            Files.readString(page),
                            resultFiles,
                            name ->
                                    System.err.println(
                                            "no results match the placeholder " + name)));
            System.out.println(page);
            return;
        }
        for (ResultFile results : resultFiles) {
            System.out.printf(
                    "### %s%n%n%s%n", results.name(), MarkdownTables.table(List.of(results)));
        }
    }

    private static void runStorageBenchmark(List<String> args)
            throws IOException, InterruptedException {
        StorageOptions options = StorageOptions.parse(args.subList(1, args.size()));
        StorageResults results =
                switch (args.getFirst()) {
                    case "state" -> StateStoreBenchmark.run(options);
                    case "log" -> RaftLogBenchmark.run(options);
                    default -> MemberBenchmark.run(options);
                };
        System.out.print(results.toTextTable());
        if (options.jsonFile().isPresent()) {
            Files.writeString(options.jsonFile().get(), results.json());
        }
    }
}
