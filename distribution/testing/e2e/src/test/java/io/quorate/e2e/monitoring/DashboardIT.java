package io.quorate.e2e.monitoring;

import static io.quorate.e2e.framework.ReleaseArtifacts.valueAt;
import static io.quorate.e2e.monitoring.MonitoringFiles.listAt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Checks the layout and conventions of the dashboard. {@link PrometheusIT} runs its queries. */
final class DashboardIT {
    private static final int GRID_COLUMNS = 24;

    private final List<Object> panels = listAt(MonitoringFiles.dashboard(), "panels");

    @Test
    void panelsFillTheGridWithoutOverlapping() {
        Set<Integer> cells = new HashSet<>();
        for (Object panel : panels) {
            int left = position(panel, "x");
            int top = position(panel, "y");
            for (int y = top; y < top + position(panel, "h"); y++) {
                for (int x = left; x < left + position(panel, "w"); x++) {
                    assertTrue(
                            x < GRID_COLUMNS && cells.add(y * GRID_COLUMNS + x), panel::toString);
                }
            }
        }
        assertEquals(cells.size() - 1, cells.stream().mapToInt(cell -> cell).max().orElseThrow());
        assertEquals(
                panels.size(),
                panels.stream().map(panel -> valueAt(panel, "id")).distinct().count());
    }

    @Test
    void panelsAreDescribedAndFollowTheSelectedCluster() {
        for (Object panel : panels) {
            if (valueAt(panel, "type").equals("row")) continue;
            String title = (String) valueAt(panel, "title");
            assertTrue(((Map<?, ?>) panel).containsKey("description"), title);
            assertTrue(valueAt(panel, "fieldConfig", "defaults", "unit") instanceof String, title);
            assertEquals("${datasource}", valueAt(panel, "datasource", "uid"), title);
            for (Object target : listAt(panel, "targets")) {
                assertTrue(((String) valueAt(target, "expr")).contains("job=\"$job\""), title);
                assertTrue(valueAt(target, "legendFormat") instanceof String, title);
            }
        }
    }

    @Test
    void dashboardAndAlertsCoverJvmMemoryBudgetBackendAndBackup() {
        String queries = String.join("\n", MonitoringFiles.dashboardQueries("etcd"));
        String alerts = MonitoringFiles.alerts().toString();
        Stream.of("jvm_", "quorate_memory_", "etcd_disk_backend_", "quorate_backup_")
                .forEach(prefix ->
                        assertTrue(queries.contains(prefix) && alerts.contains(prefix), prefix));
    }

    private static int position(Object panel, String name) {
        return (Integer) valueAt(panel, "gridPos", name);
    }
}
