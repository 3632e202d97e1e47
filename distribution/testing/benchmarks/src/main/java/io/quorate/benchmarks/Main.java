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
            usage: run load       --server NAME=FILE [--server NAME=FILE] [options]
                   run json | watch | proxy | keepalive | v2 | neighbour | snapshot | fsyncs | start
                       | memory | failover | catch-up | compaction | defragmentation | disk-stall
                       | steady | restart | gap | idle, with the same
                   run state | log --backend NAME [options]
                   run member      --server NAME=FILE [options]
                   run all         --etcd FILE [options]
                   run report
                   run jmh         [options of JMH]

            Each server is started in turn on a fresh data directory, in each of the rounds.
            load drives it with calls
              --workloads LIST    of put, range, serializable, prefix (ranges of 1,000 keys), txn
                                  (half put, half read), kubernetes (updates by revision, reads,
                                  lists, a watch); in this order (put,range,serializable)
              --connections LIST  HTTP/2 connections (4)
              --clients LIST      calls under way at any time, over all connections (64)
              --key-bytes LIST    (16)
              --value-bytes LIST  (256)
              --keys N            distinct keys (10000)
              --rate LIST         an open loop of so many calls a second; latencies begin when a
                                  call is due. Without it a closed loop
              --members N         of the cluster (1)
              --target WHICH      members that the clients talk to: all, leader (all)
              --warm-up SECONDS   not measured (5)
              --duration SECONDS  measured (10)
              --total N           measure N calls instead of a duration
              --rounds N          how often each server is started and measured (3)
              Of lists, with commas between, every combination is measured.
            steady puts, reads as often and watches 100 ranges, from a cluster's start on
              --rate LIST         puts a second, with a new cluster for each (100,500,2000)
              --members N         (3)
              --warm-up SECONDS   since the start; drawn, but not counted (10)
            restart does so at --rate (500) while one member after the other is restarted
            gap does so for --duration (600) on --keys (1000000) revisions, with a snapshot to a client
            and their compaction on the way
            idle measures CPU and memory of --members (3) that nobody calls
            json does as load does with --workloads (put,range) by gRPC, then as JSON over HTTP/1.1 with a
              connection for each client
              --clients LIST      (100)
            watch puts one key and waits until every watcher has the event, again and again
              --watchers LIST     of that key, one stream for each connection (1000)
            proxy does so with --keys (100) through each server's grpc-proxy, before a member of the first
            keepalive renews leases, each client on a stream of its own
              --leases N          (1000)
            v2 puts and gets keys of the v2 API, each client on a connection of HTTP/1.1
              --clients LIST      (100)
            neighbour puts without and beside a client that sends 10,000 puts a second and may
              send 1,000 (--limits, which only ours has)
              --clients LIST      (100)
            snapshot streams the database of --keys (100000) to a client
            fsyncs tells how often puts force the log, with --clients 1,10,100,1000
            start measures the time from exec to the first answered Range, and idle memory
              --keys N            also with so many keys (0)
              --rounds N          (5)
              --idle SECONDS      before memory is read (5)
            memory is start with 1000000 keys and one round
            failover kills the leader of a cluster and waits for the next one's answers
              --members N         (3)
              --kills N           (5)
            catch-up adds an empty member to one with --keys (1000000)
            compaction puts before and in the compaction of --keys revisions (500000)
            defragmentation does so in the defragmentation of --keys (400000)
            disk-stall reads and puts while some fsyncs take a second; needs strace
            state measures a storage plugin's state store alone: put, get, range, open, compaction, disk
            log measures its Raft log alone, beside pwrite and fdatasync in C, in turn
            member does with a whole server what state does with a store
              --keys N            rows (1000000)
              --value-bytes N     (300)
              --batch N           rows of a commit (1000)
              --clients N         calls of a member under way at any time (256)
              --rounds N          of a log (25)
              --deletes no        a member keeps everything: no deletes, compaction, defragmentation
              --setting KEY=VALUE of the plugin; may be given many times
              --dir DIR, --json FILE as below
            all others
              --server-flag FLAG  passed to every server; may be given many times
              --busy-loops N      threads that spin beside the servers (none)
              --seconds N         begins no round that would probably end later
              --dir DIR           where data directories are made (the system's temporary folder)
              --json FILE         writes the results also as JSON

            all measures what docs/reference/performance.md shows, and makes its tables
              --etcd FILE         the program to compare with
              --ours FILE         (that of the unpacked tarball)
              --seconds N         about how long it may take (1500)
              --out DIR           for results (docs/reference/performance)
              --page FILE         whose tables are made anew (docs/reference/performance.md)
              --dir DIR           as above
            report prints the tables of the results
              --from DIR          (docs/reference/performance)
              --into FILE         fills the page's places for tables instead of printing them
            jmh measures hot paths inside; see the README

            With two servers the first is compared with the second; rounds alternate in order.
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
            case "report" -> report(ReportOptions.parse(args, home()));
            default -> runScenario(BenchmarkOptions.parse(args));
        }
    }

    private static void runScenario(BenchmarkOptions options) throws IOException {
        double seconds =
                options.rounds() * options.servers().size() * options.estimatedRoundSeconds();
        Report report;
        try (ProgressDisplay progress = ProgressDisplay.of(seconds, Double.MAX_VALUE)) {
            report =
                    BenchmarkRunner.run(
                            options, BenchmarkRunner.scenarioFor(options.mode()), progress);
        }
        System.out.print(report.table());
        if (options.json().isPresent()) {
            Files.writeString(options.json().get(), report.json(RunMetadata.of(options)));
        }
    }

    private static void runSuite(List<String> args) throws IOException {
        BenchmarkSuite.Config config = BenchmarkSuite.Config.parse(args, home());
        List<String> failures = BenchmarkSuite.run(config);
        if (Files.exists(config.page())) {
            report(new ReportOptions(config.results(), Optional.of(config.page())));
        }
        if (failures.isEmpty()) return;
        throw new IOException("some benchmarks did not complete:\n" + String.join("\n", failures));
    }

    private static void report(ReportOptions options) throws IOException {
        List<ResultFile> resultFiles = ResultFile.readAll(options.from());
        if (options.into().isPresent()) {
            Path page = options.into().get();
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

    /** Returns the directory of the {@code run} script. */
    private static Path home() {
        return Path.of(
                System.getProperty("quorate.benchmarks.home", "distribution/testing/benchmarks"));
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
        System.out.print(results.table());
        if (options.json().isPresent()) {
            Files.writeString(options.json().get(), results.json());
        }
    }
}
