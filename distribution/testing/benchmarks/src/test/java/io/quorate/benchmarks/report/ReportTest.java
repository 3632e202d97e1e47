package io.quorate.benchmarks.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.JsonReader;
import io.quorate.benchmarks.process.DiskCounters;
import io.quorate.benchmarks.timing.OpenLoopSchedule;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

final class ReportTest {
    @Test
    void ratiosAreComputedPerRound() {
        Report report = new Report(List.of("quorate", "etcd"));
        for (double[] round : new double[][] {{10, 5}, {30, 10}, {4, 4}}) {
            report.resultsOf("quorate", "put", "1 client")
                    .add(Report.Metric.REQUESTS_PER_SECOND, round[0]);
            report.resultsOf("etcd", "put", "1 client")
                    .add(Report.Metric.REQUESTS_PER_SECOND, round[1]);
        }
        String row = report.toTextTable().lines().skip(1).findFirst().orElseThrow();
        assertTrue(row.startsWith("put, 1 client"), row);
        assertTrue(row.contains("10.0 (4.0 .. 30.0)"), row);
        assertTrue(row.endsWith("2.00 (1.00 .. 3.00)"), row);
    }

    @Test
    void jsonHoldsMetadataAndValuesOfEveryRound() {
        Report report = new Report(List.of("quorate"));
        report.resultsOf("quorate", "put", "1 client").addBytes(Report.Metric.RSS, 1 << 19);
        report.resultsOf("quorate", "put", "1 client").addBytes(Report.Metric.RSS, 10 << 20);
        var row =
                Map.of(
                        "operation",
                        "put",
                        "load",
                        "1 client",
                        "metric",
                        "RSS MiB",
                        "values",
                        Map.of("quorate", List.of(0.5, 10.0)));
        assertEquals(
                Map.of("command", "load", "results", List.of(row)),
                JsonReader.parse(report.json(Map.of("command", "load"))));
    }

    @Test
    void zeroDivisorYieldsNoRatio() {
        Report report = new Report(List.of("quorate", "etcd"));
        report.resultsOf("quorate", "range", "").add(Report.Metric.LOG_SYNCS, 1);
        report.resultsOf("etcd", "range", "").add(Report.Metric.LOG_SYNCS, 0);
        assertTrue(report.toTextTable().contains("log fsyncs/request"));
        assertTrue(!report.json(Map.of()).contains("\"ratio\""), report.json(Map.of()));
    }

    @Test
    void fsyncCountsAreParsedFromMetrics() {
        DiskCounters counters =
                DiskCounters.fromMetrics(
                        String.join(
                                "\n",
                                "# TYPE etcd_disk_wal_fsync_duration_seconds histogram",
                                "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"}" + " 3",
                                "etcd_disk_wal_fsync_duration_seconds_sum 0.25",
                                "etcd_disk_wal_fsync_duration_seconds_count 1.2e+06",
                                "etcd_debugging_disk_backend_commit_write_duration_seconds_count 7"));
        assertEquals(new DiskCounters(1_200_000, 7), counters);
        assertEquals(new DiskCounters(0, 0), counters.since(counters));
    }

    @Test
    void openLoopScheduleDoesNotDrift() {
        OpenLoopSchedule schedule = new OpenLoopSchedule(3, 1_000);
        assertEquals(1_000, schedule.dueNanos(0));
        assertEquals(1_000 + 333_333_333, schedule.dueNanos(1));
        assertEquals(1_000 + 1_000_000_000_000L, schedule.dueNanos(3_000));
    }
}
