package io.quorate.engine.service.http;

import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.common.LogFields;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.service.http.HealthChecks.Check;
import io.quorate.engine.service.http.HealthChecks.Probe;
import io.quorate.engine.service.http.HealthChecks.Result;

import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Serves the {@link HealthChecks} as {@code /health}, {@code /livez} and {@code /readyz}, and each
 * individual check as a subpath of {@code /livez} or {@code /readyz}.
 */
final class HealthEndpoints implements HttpService {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.http");

    private final HealthChecks health;
    private final Counter successes;
    private final Counter failures;

    HealthEndpoints(HealthChecks health, MetricRegistry metrics) {
        this.health = health;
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
        for (Probe probe : Probe.values()) addProbe(rules, probe);
    }

    /** Handles {@code /health}. */
    private void handleHealth(ServerRequest request, ServerResponse response) {
        String reason =
                health.unhealthyReason(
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

    private static String healthJson(String health, String reason) {
        return "{\"health\":\"%s\",\"reason\":\"%s\"}"
                .formatted(health, reason.replace("\\", "\\\\").replace("\"", "\\\""));
    }

    private void addProbe(HttpRules rules, Probe probe) {
        List<Check> checks = health.checksOf(probe);
        rules.any(
                "/" + probe.label(),
                PlainResponses.allowOnlyGet((request, response) ->
                        runChecks(
                                request,
                                response,
                                probe,
                                withoutExcluded(excludedNames(request), checks))));
        for (Check check : checks) {
            rules.any(
                    "/" + probe.label() + "/" + check.name(),
                    PlainResponses.allowOnlyGet((request, response) ->
                            runChecks(request, response, probe, List.of(check))));
        }
    }

    /** Runs checks. The response lists each result on failure, or if {@code verbose} is set. */
    private void runChecks(
            ServerRequest request, ServerResponse response, Probe probe, List<Check> checks) {
        List<Result> results = health.run(probe, checks);
        String details =
                results.stream()
                        .map(result -> (result.passed() ? "[+]" : "[-]") + result + "\n")
                        .collect(Collectors.joining());
        if (!results.stream().allMatch(Result::passed)) {
            LOG.log(
                    Level.ERROR,
                    "Health check error",
                    LogFields.of(
                            "path", request.path().path(), "reason", details, "status-code", 503));
            PlainResponses.sendError(request, response, Status.SERVICE_UNAVAILABLE_503, details);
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

    private static List<Check> withoutExcluded(Set<String> excluded, List<Check> checks) {
        List<Check> remaining =
                checks.stream().filter(check -> !excluded.contains(check.name())).toList();
        if (remaining.size() + excluded.size() != checks.size()) {
            LOG.log(
                    Level.WARNING,
                    "some of the excluded health checks {0} do not exist; available checks: {1}",
                    excluded,
                    checks.stream().map(Check::name).toList());
        }
        return remaining;
    }
}
