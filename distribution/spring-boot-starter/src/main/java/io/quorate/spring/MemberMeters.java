package io.quorate.spring;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.quorate.server.QuorateServer;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The main metrics of an embedded member, as meters. Reading them never blocks. */
final class MemberMeters implements MeterBinder, AutoCloseable {
    private static final String PREFIX = "quorate.member.";
    private static final String ALARMS = "alarms";

    // The meters' names, and the member's.
    static final Map<String, String> GAUGES =
            Map.of(
                    "leader.known",
                    "etcd_server_has_leader",
                    "proposals.applied",
                    "etcd_server_proposals_applied_total",
                    "proposals.pending",
                    "etcd_server_proposals_pending",
                    "db.size",
                    "etcd_mvcc_db_total_size_in_bytes",
                    "db.used",
                    "etcd_mvcc_db_total_size_in_use_in_bytes",
                    "db.quota",
                    "etcd_server_quota_backend_bytes",
                    "keys",
                    "etcd_debugging_mvcc_keys_total",
                    "watchers",
                    "etcd_debugging_mvcc_watcher_total",
                    ALARMS,
                    ALARMS);
    static final Map<String, String> COUNTERS =
            Map.of(
                    "leader.changes", "etcd_server_leader_changes_seen_total",
                    "proposals.failed", "etcd_server_proposals_failed_total",
                    "slow.applies", "etcd_server_slow_apply_total",
                    "slow.requests", "quorate_server_slow_requests_total");
    private static final String FSYNC = "etcd_disk_wal_fsync_duration_seconds";

    private final QuorateServer member;
    private final Sampler<Map<String, Double>> samples;

    MemberMeters(QuorateServer member) {
        this.member = member;
        this.samples = new Sampler<>(() -> read(member), Map.of());
    }

    /** Returns the samples that have no labels. */
    private static Map<String, Double> read(QuorateServer member) {
        Map<String, Double> values = new HashMap<>();
        member.metrics()
                .lines()
                .filter(line -> line.matches("\\w+ [-+.\\deE]+"))
                .forEach(line -> {
                    int space = line.indexOf(' ');
                    values.put(line.substring(0, space), Double.valueOf(line.substring(space + 1)));
                });
        // A voter that waits for its peers has no member yet.
        values.putIfAbsent("etcd_server_has_leader", 0.0);
        values.put(ALARMS, (double) member.alarms().size());
        return values;
    }

    private double value(String metric, double unknown) {
        return samples.latest().getOrDefault(metric, unknown);
    }

    @Override
    public void bindTo(MeterRegistry meters) {
        Gauge.builder(PREFIX + "leader", () -> member.leadership().isLeader() ? 1 : 0)
                .register(meters);
        GAUGES.forEach((name, metric) ->
                Gauge.builder(PREFIX + name, () -> value(metric, Double.NaN)).register(meters));
        COUNTERS.forEach((name, metric) ->
                FunctionCounter.builder(PREFIX + name, this, self -> self.value(metric, 0))
                        .register(meters));
        FunctionTimer.builder(
                        PREFIX + "fsync",
                        this,
                        self -> (long) self.value(FSYNC + "_count", 0),
                        self -> self.value(FSYNC + "_sum", 0),
                        TimeUnit.SECONDS)
                .register(meters);
    }

    @Override
    public void close() {
        samples.close();
    }
}
