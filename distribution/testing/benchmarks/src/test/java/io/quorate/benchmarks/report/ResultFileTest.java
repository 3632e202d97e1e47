package io.quorate.benchmarks.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.benchmarks.timing.Histogram;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

final class ResultFileTest {
    /**
     * Returns two rounds in which the first server has the higher throughput but uses more memory.
     */
    private static ResultFile sampleResults(String name) {
        Report report = new Report(List.of("quorate", "etcd"));
        for (int round = 1; round <= 2; round++) {
            report.add(
                    "quorate", "put", "1 client", Report.Metric.REQUESTS_PER_SECOND, 2_000 * round);
            report.add("etcd", "put", "1 client", Report.Metric.REQUESTS_PER_SECOND, 1_000);
            report.add("quorate", "a < b & c", "", Report.Metric.RSS, 30);
            report.add("etcd", "a < b & c", "", Report.Metric.RSS, 10);
            for (String server : List.of("quorate", "etcd")) {
                Histogram latencies = new Histogram();
                for (int i = 1; i <= 1_000; i++) latencies.record(i * 1_000L * round);
                report.addLatencies(server, "put", "1 client", latencies);
            }
        }
        return ResultFile.parse(name, report.json(Map.of("command", "load --clients 1")));
    }

    @Test
    void reportRoundTripsThroughJson() {
        ResultFile results = sampleResults("load");
        assertEquals("load --clients 1", results.metadata().get("command"));
        ResultFile.Row row = results.rows().getFirst();
        assertEquals("put, 1 client", row.label());
        assertEquals(List.of(2_000.0, 4_000.0), row.values().get("quorate"));
        assertEquals(List.of(2.0, 4.0), row.ratios());
        ResultFile.LatencyDistribution distribution = results.distributions().getFirst();
        assertEquals("quorate", distribution.server());
        assertEquals(new ResultFile.QuantileLatency(1, 2_000), distribution.points().getLast());
        for (int i = 1; i < distribution.points().size(); i++) {
            assertTrue(
                    distribution.points().get(i - 1).micros()
                            <= distribution.points().get(i).micros());
        }
    }

    @Test
    void unrelatedJsonFileIsRejected(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("state.json"), "{\"open ms\": 1.5}");
        assertEquals(
                Map.of("open ms", 1.5), ResultFile.readAll(directory).getFirst().storageResults());
        Files.writeString(directory.resolve("other.json"), "[1, 2]");
        Exception thrown = assertThrows(IOException.class, () -> ResultFile.readAll(directory));
        assertTrue(thrown.getMessage().contains("other.json is not a benchmark result file"));
    }

    @Test
    void updatePageRegeneratesTablesAndKeepsOtherText() {
        String page =
                """
                before
                <!-- results: load-* -->
                old
                <!-- end of results -->
                between
                <!-- results: later -->
                none yet
                <!-- end of results -->
                """;
        List<String> missingPlaceholders = new ArrayList<>();
        List<ResultFile> resultFiles = List.of(sampleResults("load-1"), sampleResults("start"));
        String updatedPage = MarkdownTables.updatePage(page, resultFiles, missingPlaceholders::add);
        assertTrue(
                updatedPage.startsWith(
                        "before\n<!-- results: load-* -->\n\n    run load --clients 1\n"));
        assertTrue(updatedPage.contains("\n<!-- end of results -->\nbetween\n"));
        assertTrue(
                updatedPage.contains("| put | 1 client | 3,000 | 1,000 | 3.00 (2.00 .. 4.00) |"),
                updatedPage);
        assertFalse(updatedPage.contains("old"), updatedPage);
        assertTrue(updatedPage.contains("none yet"));
        assertEquals(List.of("later"), missingPlaceholders);
        assertEquals(
                updatedPage,
                MarkdownTables.updatePage(updatedPage, resultFiles, missingPlaceholders::add));
    }
}
