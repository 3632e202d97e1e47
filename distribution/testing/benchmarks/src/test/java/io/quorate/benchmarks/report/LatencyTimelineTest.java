package io.quorate.benchmarks.report;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

final class LatencyTimelineTest {
    private static final long SECOND = 1_000_000_000;
    private static final long START = -7 * SECOND;

    private final LatencyTimeline timeline = new LatencyTimeline(START);

    @Test
    void lateResponseCountsTowardScheduledSecond() {
        timeline.record(START + SECOND, START + 4 * SECOND);
        timeline.record(START + 3 * SECOND, START + 3 * SECOND + 5_000);

        assertEquals(
                List.of(new ResultFile.Sample(1, 3e6, 3e6), new ResultFile.Sample(3, 5, 5)),
                timeline.samples());
        assertEquals(1, timeline.latenciesFrom(1).countAbove(SECOND));
        assertEquals(0, timeline.latenciesFrom(2).countAbove(SECOND));
        assertEquals(1, timeline.latenciesFrom(2).count());
    }

    @Test
    void timelinesOfBothServersRoundTripThroughJson() {
        timeline.record(START, START + 2_000_000);
        Report report = new Report(List.of("quorate", "etcd"));
        report.addTimeSeries("etcd", "3 members, 2,000 puts/s", timeline.samples());
        report.addTimeSeries("quorate", "3 members, 2,000 puts/s", timeline.samples());

        ResultFile parsed = ResultFile.parse("steady", report.json(Map.of()));

        assertEquals(
                List.of("quorate", "etcd"),
                parsed.timeSeries().stream().map(ResultFile.TimeSeries::server).toList());
        assertEquals(timeline.samples(), parsed.timeSeries().getFirst().samples());
    }
}
