package io.quorate.engine.service.http;

import io.quorate.api.metrics.Gauge;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Maintenance;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.service.tracing.TraceSpan;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.spi.storage.StorageException;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Defines the liveness and the readiness of a member, for HTTP probes and for an application that
 * embeds it. Thread-safe.
 *
 * <p>The main check is a range read, which takes the same path as a client's read. It blocks for up
 * to the request timeout, and its thread must not be interrupted. It also fails while the member is
 * {@linkplain Maintenance#stallReason stalled}.
 */
public final class HealthChecks {
    /** Reads at most one key, without its value. */
    private static final RangeQuery FIRST_KEY_QUERY =
            RangeQuery.range(new byte[] {0}, new byte[] {0})
                    .with(query -> query.setLimit(1).setKeysOnly(true));

    /** A question about a member, which a list of checks answers. */
    public enum Probe {
        /** Whether the member works, so that a restart would not help. */
        LIVEZ,
        /** Whether the member serves clients, and a rolling update may stop the next member. */
        READYZ;

        /** Returns the name in paths and metrics. */
        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** A named check, whose action returns a failure message or an empty string on success. */
    record Check(String name, Supplier<String> action) {}

    /** The outcome of a check. The failure is empty on success. */
    record Result(String name, String failure) {
        boolean passed() {
            return failure.isEmpty();
        }

        @Override
        public String toString() {
            return passed() ? name + " ok" : name + " failed: " + failure;
        }
    }

    private final Kv kv;
    private final Cluster cluster;
    private final Maintenance maintenance;
    private final MetricRegistry metrics;
    private final Optional<Tracer> tracer;
    private final Supplier<Optional<String>> notServingReason;

    /**
     * Creates the checks.
     *
     * @param tracer traces the reads; empty if tracing is disabled
     * @param notServingReason returns why clients are not served yet, or not any more
     */
    public HealthChecks(
            NodeApi node,
            MetricRegistry metrics,
            Optional<Tracer> tracer,
            Supplier<Optional<String>> notServingReason) {
        this.kv = node.kv();
        this.cluster = node.cluster();
        this.maintenance = node.maintenance();
        this.metrics = metrics;
        this.tracer = tracer;
        this.notServingReason = notServingReason;
    }

    /** Runs all checks of a probe, and returns those that have failed with their reasons. */
    public Optional<String> failure(Probe probe) {
        String failures =
                run(probe, checksOf(probe)).stream()
                        .filter(result -> !result.passed())
                        .map(Result::toString)
                        .collect(Collectors.joining("; "));
        return failures.isEmpty() ? Optional.empty() : Optional.of(failures);
    }

    /** Returns the checks of a probe, in the order in which they must run. */
    List<Check> checksOf(Probe probe) {
        var serializableRead = new Check("serializable_read", this::checkSerializableRead);
        return switch (probe) {
            case LIVEZ -> List.of(serializableRead);
            case READYZ ->
                    List.of(
                            new Check("data_corruption", this::checkNotCorrupt),
                            serializableRead,
                            new Check("linearizable_read", this::checkServing),
                            new Check("non_learner", this::checkNotLearner),
                            new Check("voter_connections", this::checkVoterConnections));
        };
    }

    /** Runs checks, and records each result in the metrics before the next check can block. */
    List<Result> run(Probe probe, List<Check> checks) {
        List<Result> results = new ArrayList<>();
        for (Check check : checks) {
            var result = new Result(check.name, runCheck(check.action));
            recordResult(probe.label(), result.name, result.passed());
            results.add(result);
        }
        return results;
    }

    /** Returns why etcd's older {@code /health} fails, or an empty string if it succeeds. */
    String unhealthyReason(Set<String> excludedAlarms, boolean serializable) {
        for (Alarm alarm : maintenance.alarms()) {
            if (!excludedAlarms.contains(alarm.typeName())) {
                return switch (alarm.type()) {
                    case Alarm.NOSPACE, Alarm.CORRUPT -> "ALARM " + alarm.typeName();
                    default -> "ALARM UNKNOWN";
                };
            }
        }
        if (!serializable && !cluster.expectsLeader()) {
            return "RAFT NO LEADER";
        }
        String failureMessage =
                runCheck(serializable ? this::checkSerializableRead : this::checkLinearizableRead);
        return failureMessage.isEmpty() ? "" : "RANGE ERROR:" + failureMessage;
    }

    private void recordResult(String checkType, String name, boolean healthy) {
        Gauge lastResult =
                metrics.gauge(
                        "etcd_server_healthcheck",
                        "The result of each kind of healthcheck.",
                        "name",
                        name,
                        "type",
                        checkType);
        lastResult.set(healthy ? 1 : 0);
        metrics.counter(
                        "etcd_server_healthchecks_total",
                        "The total number of each kind of healthcheck.",
                        "name",
                        name,
                        "status",
                        healthy ? "success" : "error",
                        "type",
                        checkType)
                .increment();
    }

    private static String runCheck(Supplier<String> check) {
        try {
            return check.get();
        } catch (StorageException.ClosedException e) {
            return EtcdError.STOPPED.message();
        }
    }

    private String checkNotCorrupt() {
        boolean corrupt =
                maintenance.alarms().stream().anyMatch(alarm -> alarm.type() == Alarm.CORRUPT);
        return corrupt ? "alarm activated: CORRUPT" : "";
    }

    private String checkServing() {
        Optional<String> notServing = notServingReason.get();
        if (notServing.isPresent()) return notServing.get();
        return cluster.isOutOfSpace() ? EtcdError.OUT_OF_SPACE.message() : checkLinearizableRead();
    }

    private String checkLinearizableRead() {
        return checkRead(/* linearizable= */ true);
    }

    private String checkSerializableRead() {
        return checkRead(/* linearizable= */ false);
    }

    private String checkRead(boolean linearizable) {
        // A read from memory would succeed on a stalled member, and any other might never return.
        Optional<String> stallReason = maintenance.stallReason();
        if (stallReason.isPresent()) return stallReason.get();
        TraceSpan span = tracer.isPresent() ? tracer.get().startOperation("range") : null;
        try {
            if (linearizable) kv.readBarrier().join();
            kv.reader().range(FIRST_KEY_QUERY);
            return "";
        } catch (CompletionException e) {
            return String.valueOf(Objects.requireNonNull(e.getCause()).getMessage());
        } catch (EtcdException e) {
            return e.error().message();
        } finally {
            if (span != null) endRangeSpan(span);
        }
    }

    /** Ends the span of a check, with the attributes that etcd reports for its own. */
    private static void endRangeSpan(TraceSpan span) {
        span.set("range_begin", "")
                .set("range_end", "")
                .set("rev", 0)
                .set("limit", 1)
                .set("count_only", false)
                .set("keys_only", true)
                .end();
    }

    /** Must follow the linearizable read, which brings the leader's list of running voters. */
    private String checkVoterConnections() {
        List<String> ids = cluster.missingVoters().stream().map(Long::toHexString).toList();
        return ids.isEmpty()
                ? ""
                : "not connected to running voters "
                        + String.join(", ", ids)
                        + "; if this lasts, check their peer URLs, DNS and firewalls";
    }

    private String checkNotLearner() {
        if (cluster.isReplica()) return "";
        boolean learner =
                cluster.membership().members().stream()
                        .anyMatch(member -> member.id() == cluster.memberId() && member.learner());
        return learner ? "not supported for learner" : "";
    }
}
