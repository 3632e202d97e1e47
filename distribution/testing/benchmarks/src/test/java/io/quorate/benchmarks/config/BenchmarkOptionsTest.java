package io.quorate.benchmarks.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.benchmarks.client.LoadProfile;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

final class BenchmarkOptionsTest {
    private static BenchmarkOptions parse(String line) {
        return BenchmarkOptions.parse(List.of(line.split(" ")));
    }

    @Test
    void allOptionsExceptServerHaveDefaults() {
        BenchmarkOptions options = parse("load --server quorate=bin/etcd");
        assertEquals(
                List.of(new BenchmarkOptions.Server("quorate", Path.of("bin/etcd"))),
                options.servers());
        assertEquals(List.of(new LoadProfile(4, 64, 256, 10_000, 0, 1)), options.profiles());
        assertEquals(Duration.ofSeconds(5), options.warmUp());
        assertEquals(Duration.ofSeconds(10), options.duration());
        assertEquals(3, options.rounds());
        assertEquals(Optional.empty(), options.jsonFile());
    }

    @Test
    void listsAreCombinedAndConnectionsAreCappedByClients() {
        BenchmarkOptions options =
                parse("load --server a=b --clients 1,100 --value-bytes 256,1024 --connections 10");
        assertEquals(
                List.of(
                        "1 client",
                        "100 clients",
                        "1 client, values of 1,024 B",
                        "100 clients, values of 1,024 B"),
                options.profiles().stream().map(LoadProfile::displayName).toList());
        assertEquals(1, options.profiles().getFirst().connections());
    }

    @Test
    void scaleHasThreeMembersOnlyWithChurn() {
        assertEquals(1, parse("scale --server a=1").members());
        assertEquals(
                List.of(new LoadProfile(4, 64, 100, 1_000_000, 1000, 3)),
                parse("scale --server a=1 --phases load,churn").profiles());
    }

    @Test
    void serverOrderAlternatesBetweenRounds() {
        BenchmarkOptions options = parse("load --server a=1 --server b=2");
        assertEquals("a", options.serversInRound(0).getFirst().name());
        assertEquals("b", options.serversInRound(1).getFirst().name());
    }

    @Test
    void firstServerFlagsAreNotPassedToTheSecond() {
        BenchmarkOptions options =
                parse("latency --server a=1 --server b=2 --server-flag -x --first-server-flag -y");
        assertEquals(List.of("-x", "-y"), options.serverFlags(options.servers().getFirst()));
        assertEquals(List.of("-x"), options.serverFlags(options.servers().getLast()));
    }

    @Test
    void recordedCommandLineOmitsLocalPaths() {
        BenchmarkOptions options =
                parse("load --server a=/x/etcd --dir /fast --clients 7 --json y.json");
        assertEquals("load --server a=… --clients 7", options.commandLine());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "lode                                            | unknown command lode",
                "load                                            | --server must be given once or"
                        + " twice",
                "load --server x                                 | NAME=FILE",
                "load --server a=1 --server a=2                  | must have different names",
                "compare --server a=1                            | two or three servers",
                "load --server a=1 --clients                     | --clients requires a value",
                "load --server a=1 --clients many                | --clients must be a number",
                "load --server a=1 --clients 0                   | --clients must be at least 1",
                "load --server a=1 --client 1                    | unknown option --client",
                "load --server a=1 --workloads put,get           | unknown workload get (available:"
                        + " put",
                "load --server a=1 --workloads prefix --keys 999 | --keys 1000 or more",
                "load --server a=1 --target some                 | unknown target some",
                "scale --server a=1 --phases load,lst            | unknown phase lst",
                "failover --server a=1 --members 2               | at least 3 members",
                "latency --server a=1 --members 1                | at least 3 members",
            })
    void invalidCommandLineIsRejected(String line, String message) {
        Exception thrown = assertThrows(IllegalArgumentException.class, () -> parse(line.trim()));
        assertTrue(thrown.getMessage().contains(message), thrown.getMessage());
    }
}
