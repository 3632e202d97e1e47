package io.quorate.e2e.monitoring;

import static io.quorate.e2e.framework.ReleaseArtifacts.valueAt;
import static io.quorate.e2e.monitoring.MonitoringFiles.listAt;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.e2e.monitoring.MonitoringFiles.Alert;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Checks the shipped alerting rules against synthetic series, and their links to runbooks. */
@Tag("ci")
final class AlertRulesIT {
    private static final Path UNIT_TESTS = Path.of("src/test/resources/monitoring/alerts-test.yml");
    private static final String PAGE = "docs/operations/monitoring.md";

    private final List<Alert> alerts = MonitoringFiles.alerts();
    private final List<String> names = alerts.stream().map(Alert::name).toList();

    @Test
    void everyAlertFiresOnlyForTheUnhealthyCluster(@TempDir Path directory) throws IOException {
        List<Object> testedAlerts =
                listAt(MonitoringFiles.read(UNIT_TESTS), "tests").stream()
                        .flatMap(test -> listAt(test, "alert_rule_test").stream())
                        .filter(test -> !listAt(test, "exp_alerts").isEmpty())
                        .map(test -> valueAt(test, "alertname"))
                        .toList();
        assertEquals(names, testedAlerts);

        Files.copy(MonitoringFiles.rulesFile(), directory.resolve("alerts.yml"));
        Files.copy(UNIT_TESTS, directory.resolve("test.yml"));
        ReleaseArtifacts.sh(directory, "\"$1\" test rules test.yml", Binaries.promtool());
    }

    @Test
    void everyAlertLinksToItsOwnSectionOfTheRunbook() throws IOException {
        List<String> sections =
                Files.readAllLines(Path.of("../../..", PAGE)).stream()
                        .filter(line -> line.startsWith("### "))
                        .map(line -> line.substring("### ".length()))
                        .toList();
        assertEquals(names, sections);
        for (Alert alert : alerts) {
            assertEquals(PAGE + "#" + alert.name().toLowerCase(Locale.ROOT), alert.runbookUrl());
        }
    }
}
