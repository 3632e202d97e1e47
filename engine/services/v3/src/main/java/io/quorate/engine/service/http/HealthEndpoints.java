package io.quorate.engine.service.http;

import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.common.LogFields;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Gauge;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Maintenance;
import io.quorate.engine.service.tracing.TraceSpan;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.spi.storage.StorageException;

import java.lang.System.Logger.Level;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;

/**
 * Serves {@code /health}, {@code /livez} and {@code /readyz}, and each individual check as a
 * subpath of {@code /livez} or {@code /readyz}.
 *
 * <p>The main check is a range read, which takes the same path as a client's read. It also fails
 * while the member is {@linkplain Maintenance#stallReason stalled}.
 */
final class HealthEndpoints implements HttpService {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.http");

    /** Reads at most one key, without its value. */
    private static final RangeQuery FIRST_KEY_QUERY =
            RangeQuery.range(new byte[] {0}, new byte[] {0})
                    .with(query -> query.setLimit(1).setKeysOnly(true));

    private final Kv kv;
    private final Cluster cluster;
    private final Maintenance maintenance;
    private final MetricRegistry metrics;
    private final Optional<Tracer> tracer;
    private final Counter successes;
    private final Counter failures;

    HealthEndpoints(
            Kv kv,
            Cluster cluster,
            Maintenance maintenance,
            MetricRegistry metrics,
            Optional<Tracer> tracer) {
        this.tracer = tracer;
        this.kv = kv;
        this.cluster = cluster;
        this.maintenance = maintenance;
        this.metrics = metrics;
        successes =
                metrics.counter(
                        "etcd_server_health_success",
                        "The total number of successful health checks");
        failures =
                metrics.counter(
                        "etcd_server_health_failures", "The total number of failed health checks");
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any("/health", PlainResponses.allowOnlyGet(this::handleHealth));
        addChecks(
                rules,
                "livez",
                orderedChecks(Map.entry("serializable_read", this::checkSerializableRead)));
        addChecks(
                rules,
                "readyz",
                orderedChecks(
                        Map.entry("data_corruption", this::checkNotCorrupt),
                        Map.entry("serializable_read", this::checkSerializableRead),
                        Map.entry("linearizable_read", this::checkSpaceAndRead),
                        Map.entry("non_learner", this::checkNotLearner),
                        Map.entry("voter_connections", this::checkVoterConnections)));
    }

    /** Handles {@code /health}. */
    private void handleHealth(ServerRequest request, ServerResponse response) {
        String reason =
                unhealthyReason(
                        excludedNames(request),
                        "true".equals(request.query().first("serializable").orElse("")));
        if (reason.isEmpty()) {
            successes.increment();
            response.header(PlainResponses.TEXT_PLAIN);
            PlainResponses.send(request, response, healthJson("true", ""));
        } else {
            failures.increment();
            String body = healthJson("false", reason);
            LOG.log(
                    Level.WARNING,
                    "/health error",
                    LogFields.of("output", body, "status-code", 503));
            PlainResponses.sendError(request, response, Status.SERVICE_UNAVAILABLE_503, body);
        }
    }

    /** Returns why the member is unhealthy, or an empty string if it is healthy. */
    private String unhealthyReason(Set<String> excludedAlarms, boolean serializable) {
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

    private static String healthJson(String health, String reason) {
        return "{\"health\":\"%s\",\"reason\":\"%s\"}"
                .formatted(health, reason.replace("\\", "\\\\").replace("\"", "\\\""));
    }

    private void addChecks(HttpRules rules, String checkType, Map<String, HealthCheck> checks) {
        rules.any(
                "/" + checkType,
                PlainResponses.allowOnlyGet((request, response) ->
                        runChecks(
                                request,
                                response,
                                checkType,
                                withoutExcluded(excludedNames(request), checks))));
        checks.forEach((name, check) ->
                rules.any(
                        "/" + checkType + "/" + name,
                        PlainResponses.allowOnlyGet((request, response) ->
                                runChecks(request, response, checkType, Map.of(name, check)))));
    }

    /** Runs checks. The response lists each result on failure, or if {@code verbose} is set. */
    private void runChecks(
            ServerRequest request,
            ServerResponse response,
            String checkType,
            Map<String, HealthCheck> checks) {
        StringBuilder details = new StringBuilder();
        boolean healthy = true;
        for (Map.Entry<String, HealthCheck> check : checks.entrySet()) {
            String failureMessage = runCheck(check.getValue());
            healthy &= failureMessage.isEmpty();
            recordResult(checkType, check.getKey(), failureMessage.isEmpty());
            details.append(
                    failureMessage.isEmpty()
                            ? "[+]" + check.getKey() + " ok\n"
                            : "[-]" + check.getKey() + " failed: " + failureMessage + "\n");
        }
        if (!healthy) {
            LOG.log(
                    Level.ERROR,
                    "Health check error",
                    LogFields.of(
                            "path",
                            request.path().path(),
                            "reason",
                            details.toString(),
                            "status-code",
                            503));
            PlainResponses.sendError(
                    request, response, Status.SERVICE_UNAVAILABLE_503, details.toString());
        } else {
            boolean verbose = request.query().contains("verbose");
            PlainResponses.sendText(request, response, (verbose ? details : "") + "ok\n");
        }
    }

    /** Returns the values of the {@code exclude} query parameter. */
    private static Set<String> excludedNames(ServerRequest request) {
        List<String> names = request.query().all("exclude", List::of);
        Set<String> excluded = new TreeSet<>(names);
        excluded.remove("");
        return excluded;
    }

    private static Map<String, HealthCheck> withoutExcluded(
            Set<String> excluded, Map<String, HealthCheck> checks) {
        Map<String, HealthCheck> remainingChecks = new LinkedHashMap<>(checks);
        remainingChecks.keySet().removeAll(excluded);
        if (remainingChecks.size() + excluded.size() != checks.size()) {
            LOG.log(
                    Level.WARNING,
                    "some of the excluded health checks {0} do not exist; available checks: {1}",
                    excluded,
                    checks.keySet());
        }
        return remainingChecks;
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

    @SafeVarargs
    private static Map<String, HealthCheck> orderedChecks(
            Map.Entry<String, HealthCheck>... checks) {
        Map<String, HealthCheck> checksByName = new LinkedHashMap<>();
        for (Map.Entry<String, HealthCheck> check : checks) {
            checksByName.put(check.getKey(), check.getValue());
        }
        return checksByName;
    }

    /** A health check, which returns a failure message or an empty string on success. */
    private interface HealthCheck {
        String run();
    }

    private static String runCheck(HealthCheck check) {
        try {
            return check.run();
        } catch (StorageException.ClosedException e) {
            return EtcdError.STOPPED.message();
        }
    }

    private String checkNotCorrupt() {
        boolean corrupt =
                maintenance.alarms().stream().anyMatch(alarm -> alarm.type() == Alarm.CORRUPT);
        return corrupt ? "alarm activated: CORRUPT" : "";
    }

    private String checkSpaceAndRead() {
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
