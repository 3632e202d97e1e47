package io.quorate.e2e.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Runbook;
import io.quorate.e2e.framework.ServiceHost;
import io.quorate.e2e.monitoring.MonitoringFiles.Alert;
import io.quorate.e2e.monitoring.PrometheusServer.Sample;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Sets up Prometheus for three members as {@code docs/operations/monitoring.md} describes, and
 * checks the shipped rules and dashboard under light load. The tests share the cluster, and the
 * later ones inject faults into it.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("nightly")
final class PrometheusIT {
    private static final String MONITORING = "monitoring.md";
    private static final String TROUBLESHOOTING = "troubleshooting.md";
    private static final String EXPOSE_METRICS = "Expose the metrics";
    private static final String LOAD_RULES = "Load the alerting rules";

    /** Defines functions for requests that are not part of a runbook. */
    private static final String FUNCTIONS =
            """
            request() {
              path=$1; shift
              curl -sSf --cacert "$ETCDCTL_CACERT" --cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY" \\
                "$@" "$ETCDCTL_ENDPOINTS$path"
            }
            ctl() { "$REFERENCE_ETCDCTL" "$@"; }
            """;

    /** The series of the alerts and dashboard of etcd's mixin that must be positive. */
    private static final List<String> MIXIN_LEVELS =
            List.of(
                    "etcd_mvcc_db_total_size_in_bytes",
                    "etcd_mvcc_db_total_size_in_use_in_bytes",
                    "etcd_server_has_leader",
                    "etcd_server_leader_changes_seen_total",
                    "etcd_server_quota_backend_bytes",
                    "process_resident_memory_bytes");

    /** Those that must grow under light load. */
    private static final List<String> MIXIN_RATES =
            List.of(
                    "etcd_disk_backend_commit_duration_seconds_bucket",
                    "etcd_disk_wal_fsync_duration_seconds_bucket",
                    "etcd_network_client_grpc_received_bytes_total",
                    "etcd_network_client_grpc_sent_bytes_total",
                    "etcd_network_peer_received_bytes_total",
                    "etcd_network_peer_round_trip_time_seconds_bucket",
                    "etcd_network_peer_sent_bytes_total",
                    "etcd_server_proposals_applied_total",
                    "etcd_server_proposals_committed_total",
                    "grpc_server_handled_total{grpc_type='unary'}",
                    "grpc_server_started_total{grpc_type='unary'}");

    /** Those that can be zero in a healthy cluster. */
    private static final List<String> MIXIN_ZEROS =
            List.of(
                    "etcd_network_peer_sent_failures_total",
                    "etcd_server_proposals_failed_total",
                    "etcd_server_proposals_pending",
                    "grpc_server_handled_total{grpc_code='Unavailable'}",
                    "grpc_server_started_total{grpc_service='etcdserverpb.Lease'}",
                    "grpc_server_started_total{grpc_service='etcdserverpb.Watch'}");

    /**
     * The alerts that measure the speed or the free disk space of the machine. A few seconds of
     * samples can make them pending.
     */
    private static final Set<String> MACHINE_ALERTS =
            Set.of(
                    "QuorateBackendCommitSlow",
                    "QuorateDiskNearlyFull",
                    "QuorateFsyncSlow",
                    "QuorateGarbageCollectionHigh",
                    "QuoratePeerLatencyHigh",
                    "QuorateRequestsSlow");

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static final List<ServiceHost> HOSTS = new ArrayList<>();
    private static final List<String> TARGETS = new ArrayList<>();
    private static PrometheusServer prometheus;

    @BeforeAll
    static void startClusterAndPrometheus() throws Exception {
        Certificates certificates = new Certificates(MEMBERS.newDirectory("keys"));
        certificates.issueForJdk("member");
        certificates.issueForJdk("root");
        for (String name : List.of("m1", "m2", "m3")) addHost(name, certificates);
        HOSTS.get(1).member().addFlags("--metrics=extensive");
        HOSTS.get(2).member().addFlags("--storage-log=xodus", "--storage-state=xodus");
        String initialCluster =
                HOSTS.stream()
                        .map(host -> host.member().name() + "=" + host.member().peerUrl())
                        .collect(Collectors.joining(",", "--initial-cluster=", ""));
        Path backup = MEMBERS.newDirectory("backup");
        Path witness = MEMBERS.newDirectory("witness");
        for (ServiceHost host : HOSTS) {
            host.member().addFlags(initialCluster, "--audit-log=audit.log");
            host.member().addFlags("--backup-url=" + backup.toUri());
            // Three voters do not use it, but export its metrics.
            host.member().addFlags("--witness-url=" + witness.toUri());
        }
        for (int i = 1; i < HOSTS.size(); i++) {
            HOSTS.get(i).member().addFlags("--listen-metrics-urls=http://" + TARGETS.get(i));
            HOSTS.get(i).member().launch();
        }
        assertEquals(
                "etcd_server_has_leader 1\n", HOSTS.getFirst().follow(MONITORING, EXPOSE_METRICS));
        HOSTS.forEach(host -> host.member().awaitLog("ready to serve client requests"));
        // Started last, so that it does not see the failures of a cluster that is still forming.
        startPrometheus(HOSTS.getFirst());
        prometheus.awaitReady();
    }

    private static void addHost(String name, Certificates certificates) throws IOException {
        String target = "127.0.0.1:" + Member.freePort();
        ServiceHost host =
                new ServiceHost(MEMBERS, name, Binaries.quorate(), certificates)
                        .withEnv("METRICS_URL", "http://" + target)
                        .withEnv("DOCS_URL", "https://docs.example.com/quorate")
                        .withEnv("REFERENCE_ETCDCTL", Binaries.etcdctl37().toString());
        Files.createDirectories(host.file("/etc/prometheus"));
        Files.createDirectories(host.file("/var/log/etcd"));
        Files.createSymbolicLink(
                host.file("/usr/local/bin/promtool"), Binaries.promtool().toAbsolutePath());
        Files.createSymbolicLink(
                host.file("/usr/local/bin/jcmd"),
                Path.of(System.getProperty("java.home"), "bin", "jcmd"));
        HOSTS.add(host);
        TARGETS.add(target);
    }

    private static void startPrometheus(ServiceHost host) throws IOException {
        host.follow(MONITORING, LOAD_RULES);
        String page = Files.readString(Path.of("../../../docs/operations", MONITORING));
        String config = page.split("```yaml\n")[1].split("```")[0].replace("15s", "500ms");
        for (int i = 0; i < TARGETS.size(); i++) {
            config = config.replace("10.0.0." + (i + 1) + ":2381", TARGETS.get(i));
        }
        Path file = host.file("/etc/prometheus/prometheus.yml");
        Files.writeString(file, "global: {evaluation_interval: 500ms}\n" + config);
        prometheus = new PrometheusServer(file);
    }

    @AfterAll
    static void stopPrometheus() {
        if (prometheus != null) prometheus.close();
    }

    @Test
    @Order(1)
    @Tag("ME-18")
    @Tag("ME-42")
    @Tag("ME-43")
    @Tag("ME-44")
    @Tag("ME-45")
    @Tag("ME-46")
    void seriesOfEtcdsMixinGetSamplesUnderLightLoad() {
        List<String> queries = new ArrayList<>();
        MIXIN_LEVELS.forEach(series -> queries.add(series + " > 0"));
        MIXIN_RATES.forEach(series -> queries.add("rate(" + series + "[5m]) > 0"));
        queries.addAll(MIXIN_ZEROS);
        // As in etcd, this histogram exists only with --metrics=extensive.
        queries.add("sum(rate(grpc_server_handling_seconds_bucket{grpc_type='unary'}[5m])) > 0");
        awaitDataUnderLightLoad(queries);
    }

    @Test
    @Order(2)
    void everyDashboardQueryReturnsData() {
        awaitDataUnderLightLoad(MonitoringFiles.dashboardQueries("etcd"));
    }

    @Test
    @Order(3)
    void healthyClusterRaisesNoAlert() {
        // Polls, because a scrape can time out on a busy machine.
        List<String> active = new ArrayList<>();
        Wait.until(
                () -> {
                    active.clear();
                    for (Alert alert : MonitoringFiles.alerts()) {
                        if (!prometheus.query(alert.expression()).isEmpty()) {
                            active.add(alert.name());
                        }
                    }
                    return MACHINE_ALERTS.containsAll(active);
                },
                () -> ": " + active);
        assertEquals(List.of(), prometheus.query("ALERTS{alertstate='firing'}"));
    }

    /** The alarm comes first, because its series does not exist until one has been raised. */
    @Test
    @Order(4)
    void alarmFiresItsAlertAndEveryAlertHasData() {
        ServiceHost host = HOSTS.getFirst();
        String alarm = "{\"action\":\"ACTIVATE\",\"memberID\":1,\"alarm\":\"NOSPACE\"}";
        host.run(FUNCTIONS + "request /v3/maintenance/alarm -d '" + alarm + "'");
        awaitAlert("QuorateAlarmActive");
        assertTrue(host.follow(MONITORING, "QuorateAlarmActive").contains("alarm:NOSPACE"));

        // These members do not use automatic membership, and have no replica.
        awaitDataUnderLightLoad(
                MonitoringFiles.alerts().stream()
                        .map(Alert::measurement)
                        .filter(query -> !query.contains("quorate_membership_activity"))
                        .filter(query -> !query.contains("quorate_replica_lag_seconds"))
                        // These certificates are valid for less than the alert's 100 days.
                        .map(query -> query.replace("> 8640000", "> 0"))
                        .toList());
        Wait.until(() -> !isActive("QuorateAlarmActive"), () -> ": the alarm was not cleared");
    }

    @Test
    @Order(5)
    @Tag("ME-33")
    void v2MetricsCountExpiriesAndWatches() {
        HOSTS.getFirst()
                .run(
                        FUNCTIONS
                                + """
                                request /v2/keys/a -XPUT -d value=1 -d ttl=1
                                request '/v2/keys/a?wait=true&waitIndex=1'
                                """);
        awaitResult("etcd_debugging_store_expires_total == 1");
        awaitResult("etcd_debugging_store_watch_requests_total == 1");
    }

    @Test
    @Order(6)
    void runbookCommandsSucceed() {
        ServiceHost host = HOSTS.getFirst().withEnv("PID", "" + HOSTS.getFirst().member().pid());
        Map<String, String> outputs = new HashMap<>();
        for (String section : new Runbook(MONITORING).sectionsWithCommands()) {
            if (Set.of(EXPOSE_METRICS, LOAD_RULES, "QuorateAlarmActive").contains(section)) {
                continue;
            }
            outputs.put(section, host.follow(MONITORING, section));
            assertFalse(outputs.get(section).isBlank(), section);
        }
        assertTrue(outputs.get("Logs and profiles").contains("Started recording"));
        assertTrue(outputs.get("QuorateQuotaNearlyFull").startsWith("compacted revision"));

        String add = "ctl member add m4 --learner --peer-urls=https://127.0.0.1:1";
        String added = host.run(FUNCTIONS + "until " + add + "; do sleep 0.2; done");
        host.withEnv("MEMBER_ID", added.split(" +")[1]).withEnv("PEER_URL", "https://127.0.0.1:2");
        // Commands with --cluster fail until the added member has been removed.
        List<String> sections = new Runbook(TROUBLESHOOTING).sectionsWithCommands();
        sections.reversed().forEach(section -> host.follow(TROUBLESHOOTING, section));
    }

    @Test
    @Order(7)
    void lostMembersActivateAlerts() {
        HOSTS.get(1).member().kill();
        HOSTS.get(2).member().kill();
        awaitAlert("QuorateMemberDown");
        awaitAlert("QuoratePeerUnreachable");
        awaitAlert("QuorateMemberHasNoLeader");
        awaitAlert("QuorateQuorumLost");
    }

    /** Sends a few requests to each member, until every query returns data. */
    private static void awaitDataUnderLightLoad(List<String> queries) {
        assertFalse(queries.isEmpty());
        List<String> withoutData = new ArrayList<>(queries);
        awaitResult("sum(up) == 3");
        Wait.until(
                () -> {
                    HOSTS.forEach(host -> host.run(FUNCTIONS + "ctl put key value; ctl get key"));
                    withoutData.removeIf(PrometheusIT::hasData);
                    return withoutData.isEmpty();
                },
                () -> ": no data for " + withoutData);
    }

    /** Returns whether a query has finite values, for every member if it distinguishes them. */
    private static boolean hasData(String query) {
        List<Sample> samples =
                prometheus.query(query).stream()
                        .filter(sample -> Double.isFinite(sample.value()))
                        .toList();
        long instances =
                samples.stream()
                        .map(sample -> sample.labels().get("instance"))
                        .filter(Objects::nonNull)
                        .distinct()
                        .count();
        return !samples.isEmpty() && (instances == 0 || instances == HOSTS.size());
    }

    /** Returns whether an alert is pending or firing. */
    private static boolean isActive(String alert) {
        return !prometheus.query("ALERTS{alertname='" + alert + "'}").isEmpty();
    }

    private static void awaitAlert(String alert) {
        Wait.until(() -> isActive(alert), () -> ": " + alert);
    }

    private static void awaitResult(String query) {
        Wait.until(() -> !prometheus.query(query).isEmpty(), () -> ": " + query);
    }
}
