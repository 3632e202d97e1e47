package io.quorate.benchmarks;

import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.report.Publication;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.scenario.FailoverScenario;
import io.quorate.benchmarks.scenario.LatencyScenario;
import io.quorate.benchmarks.scenario.LoadScenario;
import io.quorate.benchmarks.scenario.OverloadScenario;
import io.quorate.benchmarks.scenario.ProductionScenario;
import io.quorate.benchmarks.scenario.ScaleScenario;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;

/**
 * Runs a scenario against each server in alternating rounds, so that drift in machine performance
 * affects all servers equally.
 */
public final class Main {
    private static final String USAGE =
"""
Usage: run SCENARIO --server NAME=FILE [--server NAME=FILE] [options]
       run soak [options of the soak test]
       run replicas [options of the replicas benchmark]
       run coordination [ROUNDS [JVM_OPTION...]]
       run in-process QUORATE_HOME
       run jmh [JMH options]

In every round, each server starts on a fresh data directory. With two servers, the order
alternates between rounds and the first is compared with the second. A LIST is comma-separated,
and every combination is measured. Defaults are in parentheses.

Scenarios:
compare     the published comparison of Quorate (the first server) with etcd: parts of the
            scenarios below, with fixed options; a third server is Quorate without an AOT cache
  --publish DIR       write the results into the documentation of this source tree, from
                      which the server must have been built
production  a Kubernetes-style workload on --keys (60000) objects of 2 to 6 kB, through
            etcd's Go client and mutual TLS; requires go and openssl
load        throughput and latency of unary requests
  --workloads LIST    in order, any of put, range, serializable, prefix (1,000 keys each)
                      and txn (half puts, half reads) (put,range,serializable)
  --clients LIST      requests in flight, over all connections (64)
  --value-bytes LIST  value size (256)
  --connections N     HTTP/2 connections (4)
  --keys N            distinct keys (10000)
  --rate N            requests per second in an open loop, with latency measured from the
                      scheduled time (closed loop)
  --target WHICH      members that receive requests: all or leader (all)
  --warm-up SECONDS   unmeasured time before the measurement (5)
  --duration SECONDS  measurement window (10)
light       latency and CPU time of puts, gets and renewals, each for --duration (8), on a
            fresh and on a warm cluster; requires go
  --rate N            requests per second (100)
  --warm-up-requests N
                      requests of each kind between the two measurements; 0 skips the second (120000)
footprint   anonymous memory per member with 6 MB of data: after a burst of writes, and after
            --duration (200) at --rate (20); requires go
latency     latency of puts, gets, events, locks and renewals with a delay between the
            members, for --duration (10), on a fresh cluster and after --warm-up-requests;
            requires go
  --rate N            puts, and gets, per second and member (10 per core, at most 100)
  --rtt-ms LIST       round-trip time between any two members (20)
  --fsync-ms LIST     time added to every fsync (0)
failover    time from killing the leader to the next successful request; requires openssl
  --kills N           leader kills per round, without and with peer TLS (5)
overload    large lists, deletes, puts, watches and v2 requests at once, on --keys (1000000)
            small keys, for --duration (600); then kill -9 and restart
scale       operations on --keys (1000000) keys with --value-bytes (100); requires go
  --phases LIST       in order, any of load, kill, term, cold, read, list, compact, snapshot,
                      join, replace, leases, watchers, churn, resume-key, resume-prefix,
                      resume-wide and resume-compact (load,kill,read,compact,snapshot,join)
  --history-mb N      unrelated history in the resume phases, in MB (60)
  --rate N            writes per second in churn (1000), for --duration (1200)
  --compaction-interval SECONDS
                      time between compactions in churn (60)

Options of all scenarios:
  --members N         cluster size (3, but 1 for load and for scale without churn or replace)
  --rounds N          times each server is started (5 for compare, 1 for failover and
                      overload, otherwise 3)
  --server-flag FLAG  flag passed to every server, such as --memory-limit=512MiB; repeatable
  --first-server-flag FLAG
                      the same for the first server only, such as --storage-log=xodus
  --dir DIR           parent of the data directories (the system's temporary directory)
  --json FILE         also write the results as JSON, after each round
""";

    private Main() {}

    public static void main(String[] args) {
        if (args.length == 0) {
            System.err.print(USAGE);
            System.exit(2);
        }
        try {
            run(BenchmarkOptions.parse(List.of(args)));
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

    private static void run(BenchmarkOptions options) throws IOException {
        Map<String, String> metadata = RunMetadata.of(options);
        Report report = new Report(options.serverNames());
        for (int round = 0; round < options.rounds(); round++) {
            System.err.printf("round %d of %d%n", round + 1, options.rounds());
            if (options.scenario() == BenchmarkOptions.Scenario.COMPARE) {
                Comparison.measureRound(options, round, report);
            } else {
                for (BenchmarkOptions.Server server : options.serversInRound(round)) {
                    System.err.println(server.name());
                    measure(options, server, report);
                }
            }
            // Written after each round, so that an interrupted run keeps its completed rounds.
            if (options.jsonFile().isPresent()) {
                Files.writeString(options.jsonFile().get(), report.json(metadata));
            }
            if (options.publicationRoot().isPresent()) {
                Publication.write(options.publicationRoot().get(), report, metadata);
            }
        }
        System.out.print(report.toTextTable());
    }

    /** Measures one server once. */
    static void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        switch (options.scenario()) {
            case PRODUCTION -> ProductionScenario.measure(options, server, report);
            case LOAD -> LoadScenario.measure(options, server, report);
            case LIGHT, FOOTPRINT, LATENCY -> LatencyScenario.measure(options, server, report);
            case FAILOVER -> FailoverScenario.measure(options, server, report);
            case OVERLOAD -> OverloadScenario.measure(options, server, report);
            case SCALE -> ScaleScenario.measure(options, server, report);
            case COMPARE -> throw new IllegalStateException("compare consists of other scenarios");
        }
    }
}
