package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.StatusRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.http.PrometheusText.Family;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Dashboards and alerts are written for etcd's metrics, so Quorate must export the same families in
 * a valid format.
 */
@Tag("ci")
final class MetricsIT {
    /**
     * Metrics of etcd that a Quorate member does not export. In addition, {@code jvm_} metrics
     * replace the {@code go_} metrics.
     */
    private static final Set<String> ETCD_ONLY_METRICS =
            Set.of(
                    "etcd_grpc_proxy_cache_hits_total",
                    "etcd_grpc_proxy_cache_keys_total",
                    "etcd_grpc_proxy_cache_misses_total",
                    "etcd_grpc_proxy_events_coalescing_total",
                    "etcd_grpc_proxy_watchers_coalescing_total",
                    "promhttp_metric_handler_requests_in_flight",
                    "promhttp_metric_handler_requests_total");

    /** The metrics that the alerts and dashboard of etcd's monitoring mixin use. */
    private static final List<String> MIXIN_METRICS =
            List.of(
                    "etcd_server_has_leader",
                    "etcd_server_leader_changes_seen_total",
                    "etcd_server_proposals_failed_total",
                    "etcd_server_proposals_committed_total",
                    "etcd_server_proposals_applied_total",
                    "etcd_server_proposals_pending",
                    "etcd_server_quota_backend_bytes",
                    "etcd_disk_wal_fsync_duration_seconds",
                    "etcd_disk_backend_commit_duration_seconds",
                    "etcd_mvcc_db_total_size_in_bytes",
                    "etcd_mvcc_db_total_size_in_use_in_bytes",
                    "etcd_network_client_grpc_received_bytes_total",
                    "etcd_network_client_grpc_sent_bytes_total",
                    "grpc_server_started_total",
                    "grpc_server_handled_total",
                    "process_resident_memory_bytes");

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static String etcdMetrics;
    private static String quorateMetrics;

    @BeforeAll
    static void scrapeBothServers() throws Exception {
        String gates = "--feature-gates=LeaseCheckpoint=true";
        etcdMetrics = scrapeAfterWorkload(MEMBERS.start("etcd", Binaries.etcd37(), gates));
        quorateMetrics = scrapeAfterWorkload(MEMBERS.start("quorate", Binaries.quorate(), gates));
    }

    @Test
    @Tag("HT-13")
    @Tag("ME-18")
    @Tag("ME-36")
    void exportsEveryEtcdMetricFamily() {
        Map<String, Family> etcd = PrometheusText.parse(etcdMetrics).families();
        Map<String, Family> quorate = PrometheusText.parse(quorateMetrics).families();
        Set<String> expected = new TreeSet<>(etcd.keySet());
        expected.removeAll(ETCD_ONLY_METRICS);
        expected.removeIf(name -> name.startsWith("go_"));
        Set<String> missing = new TreeSet<>(expected);
        missing.removeAll(quorate.keySet());
        assertEquals(Set.of(), missing, "missing");
        assertAll(
                expected.stream()
                        .map(name -> () -> assertEquals(etcd.get(name), quorate.get(name))));

        Set<String> extra = new TreeSet<>(quorate.keySet());
        extra.removeAll(expected);
        assertTrue(
                extra.stream().allMatch(name -> name.matches("(jvm|quorate)_.*")),
                () -> "" + extra);
        MIXIN_METRICS.forEach(name -> assertTrue(quorate.containsKey(name), name));
    }

    @ParameterizedTest(name = "{0} {1}")
    @CsvFileSource(resources = "/metrics.tsv", delimiter = '\t', quoteCharacter = '\'')
    void samplesReflectTheWorkload(String feature, String prefix, String expectation) {
        Map<String, Double> expected = samples(etcdMetrics, prefix);
        Map<String, Double> actual = samples(quorateMetrics, prefix);
        assertFalse(actual.isEmpty());
        if (expectation.equals("equal")) assertEquals(expected, actual);
        else assertTrue(Collections.min(actual.values()) > 0, actual::toString);
    }

    /** Returns the values of the samples whose line starts with the prefix, by name and labels. */
    private static Map<String, Double> samples(String metrics, String prefix) {
        Map<String, Double> samples = new TreeMap<>();
        for (String line : metrics.lines().filter(line -> line.startsWith(prefix)).toList()) {
            int space = line.lastIndexOf(' ');
            samples.put(line.substring(0, space), Double.valueOf(line.substring(space)));
        }
        return samples;
    }

    /**
     * promtool must report no problem that it does not also report for etcd, some of whose metric
     * names violate its rules.
     */
    @Test
    @Tag("HT-13")
    void promtoolReportsNoProblemsBeyondEtcds() throws Exception {
        Path promtool = Binaries.promtool();
        Map<String, String> lintOutputs = new HashMap<>();
        for (var server :
                Map.of("etcd", Binaries.etcd37(), "quorate", Binaries.quorate()).entrySet()) {
            String metricsAddress = "127.0.0.1:" + Member.freePort();
            Member member =
                    MEMBERS.start(
                            server.getKey(),
                            server.getValue(),
                            "--listen-metrics-urls=http://" + metricsAddress,
                            "--metrics=extensive");
            lintOutputs.put(server.getKey(), lint(promtool, scrapeAfterWorkload(member)));
            lintOutputs.put(
                    server.getKey() + " probes", lint(promtool, get(metricsAddress, "/metrics")));
        }
        Set<String> etcdProblems = lintOutputs.get("etcd").lines().collect(Collectors.toSet());
        for (String outputName : List.of("quorate", "quorate probes")) {
            Set<String> problems = new TreeSet<>(lintOutputs.get(outputName).lines().toList());
            problems.removeAll(etcdProblems);
            assertEquals(Set.of(), problems, outputName);
        }
    }

    /** Returns promtool's lint output, one line per problem. */
    private static String lint(Path promtool, String metrics) {
        Exec.Result result =
                Exec.run(List.of(promtool.toString(), "check", "metrics"), Map.of(), metrics);
        boolean hasNoProblems = result.stderr().isEmpty();
        // Exit code 3 means lint problems; 1 would mean a parse error.
        assertEquals(hasNoProblems ? 0 : 3, result.exitCode(), result.stderr());
        assertEquals("", result.stdout());
        return result.stderr();
    }

    /** Triggers every operation that creates a series, then scrapes the metrics. */
    private static String scrapeAfterWorkload(Member member)
            throws IOException, InterruptedException {
        Path file = MEMBERS.newDirectory("files").resolve("snapshot.db");
        for (String line :
                List.of(
                        "put a b",
                        "put a c",
                        "get a",
                        "get a --rev=99",
                        "del a",
                        "put b c",
                        "lease grant 100",
                        "compaction 3 --physical",
                        "endpoint hashkv",
                        "defrag",
                        "snapshot save " + file,
                        "member promote 1")) {
            List<String> command =
                    new ArrayList<>(
                            List.of(
                                    Binaries.etcdctl37().toString(),
                                    "--endpoints=" + member.endpoint()));
            command.addAll(List.of(line.split(" ")));
            Exec.runEtcdctl(command, Map.of(), "");
        }
        get(member, "/health");
        get(member, "/readyz");
        get(member, "/livez");
        return get(member, "/metrics");
    }

    private static String get(Member member, String path) throws IOException, InterruptedException {
        return get(member.endpoint(), path);
    }

    private static String get(String endpoint, String path)
            throws IOException, InterruptedException {
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(
                            HttpRequest.newBuilder(URI.create("http://" + endpoint + path)).build(),
                            HttpResponse.BodyHandlers.ofString())
                    .body();
        }
    }

    /** Uses the probes that kubeadm configures, and the database size that the API server reads. */
    @Test
    @Tag("ME-47")
    @Tag("HT-22")
    @Tag("ME-20")
    void servesKubernetesProbesAndDatabaseSize() throws Exception {
        String metricsAddress = "127.0.0.1:" + Member.freePort();
        Member member =
                MEMBERS.start(
                        "quorate",
                        Binaries.quorate(),
                        "--listen-metrics-urls=http://" + metricsAddress);
        assertEquals("ok\n", get(metricsAddress, "/livez"));
        assertEquals("ok\n", get(metricsAddress, "/readyz"));
        assertEquals("{\"health\":\"true\",\"reason\":\"\"}", get(metricsAddress, "/health"));
        assertEquals("404 page not found\n", get(metricsAddress, "/version"));
        try (EtcdClient client = new EtcdClient(member)) {
            // Polls, because the database may grow between the two reads.
            Wait.until(
                    () -> sizeFromStatus(client) == sizeFromMetrics(metricsAddress),
                    member::diagnostics);
            assertTrue(sizeFromStatus(client) > 0);
        }
    }

    private static long sizeFromStatus(EtcdClient client) {
        return MaintenanceGrpc.newBlockingStub(client.channel)
                .status(StatusRequest.getDefaultInstance())
                .getDbSize();
    }

    private static long sizeFromMetrics(String metricsAddress) {
        String prefix = "\netcd_mvcc_db_total_size_in_bytes ";
        try {
            String metrics = get(metricsAddress, "/metrics");
            int offset = metrics.indexOf(prefix) + prefix.length();
            return (long)
                    Double.parseDouble(metrics.substring(offset, metrics.indexOf('\n', offset)));
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Validates the strict parser itself. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "# TYPE a gauge\na 1\n",
                "a 1\n",
                "# HELP a x\n# TYPE a gauge\na 1",
                "# HELP a x\n# TYPE a gauge\na 1\na 2\n",
                "# HELP a x\n# TYPE a gauge\nb 1\n",
                "# HELP a x\n# TYPE a gauge\na one\n",
                "# HELP a x\n# TYPE a gauge\na{b=\"c} 1\n",
                "# HELP a x\n# TYPE a counter\na -1\n",
                "# HELP a x\n# TYPE a histogram\na_bucket{le=\"1\"} 1\na_sum 1\na_count 1\n",
                "# HELP a x\n# TYPE a histogram\na_bucket{le=\"+Inf\"} 1\na_sum 1\na_count 2\n",
            })
    void parserRejectsMalformedText(String metrics) {
        assertThrows(AssertionError.class, () -> PrometheusText.parse(metrics));
    }
}
