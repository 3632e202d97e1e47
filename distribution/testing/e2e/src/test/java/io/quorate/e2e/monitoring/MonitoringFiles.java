package io.quorate.e2e.monitoring;

import static io.quorate.e2e.framework.ReleaseArtifacts.valueAt;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;

import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the alerting rules and the dashboard of the distribution. */
final class MonitoringFiles {
    private static final Pattern THRESHOLD = Pattern.compile("\\s(==|<|>) [\\d.]+\\s*\\z");

    private MonitoringFiles() {}

    /** An alerting rule. */
    record Alert(String name, String expression, String runbookUrl) {
        /** Returns the expression without its final comparison. */
        String measurement() {
            Matcher threshold = THRESHOLD.matcher(expression);
            assertTrue(threshold.find(), name + " does not end with a threshold");
            return expression.substring(0, threshold.start());
        }
    }

    static Path rulesFile() {
        return Binaries.home().resolve("conf/monitoring/alerts.yml");
    }

    static List<Alert> alerts() {
        return listAt(read(rulesFile()), "groups").stream()
                .flatMap(group -> listAt(group, "rules").stream())
                .map(rule ->
                        new Alert(
                                (String) valueAt(rule, "alert"),
                                (String) valueAt(rule, "expr"),
                                (String) valueAt(rule, "annotations", "runbook_url")))
                .toList();
    }

    static Object dashboard() {
        return read(Binaries.home().resolve("conf/monitoring/dashboard.json"));
    }

    /** Returns the queries of all panels, with values for Grafana's variables. */
    static List<String> dashboardQueries(String job) {
        return listAt(dashboard(), "panels").stream()
                .filter(panel -> !valueAt(panel, "type").equals("row"))
                .flatMap(panel -> listAt(panel, "targets").stream())
                .map(target ->
                        ((String) valueAt(target, "expr"))
                                .replace("$job", job)
                                .replace("$instance", ".*")
                                .replace("$__rate_interval", "5m"))
                .toList();
    }

    static List<Object> listAt(Object tree, String... names) {
        return List.copyOf((List<?>) valueAt(tree, names));
    }

    /** Parses a YAML or JSON file. */
    static Object read(Path file) {
        try {
            return parse(Files.readString(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Object parse(String yamlOrJson) {
        return new Load(LoadSettings.builder().build()).loadFromString(yamlOrJson);
    }
}
