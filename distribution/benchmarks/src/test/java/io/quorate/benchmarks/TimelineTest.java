package io.quorate.benchmarks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

final class TimelineTest {
    private static final long SECOND = 1_000_000_000;
    private static final long BEGIN = -7 * SECOND;

    private final Timeline timeline = new Timeline(BEGIN);

    @Test
    void aLateAnswerCountsForTheSecondInWhichItsCallWasDue() {
        timeline.record(BEGIN + SECOND, BEGIN + 4 * SECOND);
        timeline.record(BEGIN + 3 * SECOND, BEGIN + 3 * SECOND + 5_000);

        assertEquals(
                List.of(new Results.Moment(1, 3e6, 3e6), new Results.Moment(3, 5, 5)),
                timeline.moments());
        assertEquals(1, timeline.from(1).countAbove(SECOND));
        assertEquals(0, timeline.from(2).countAbove(SECOND));
        assertEquals(1, timeline.from(2).count());
    }

    @Test
    void timelinesOfBothServersRoundTripThroughJson() {
        timeline.record(BEGIN, BEGIN + 2_000_000);
        Report report = new Report(List.of("ours", "etcd"));
        report.addCourse("etcd", "3 members, 2,000 puts/s", timeline.moments());
        report.addCourse("ours", "3 members, 2,000 puts/s", timeline.moments());

        Results read = Results.parse("steady", report.json(Map.of()));

        assertEquals(
                List.of("ours", "etcd"),
                read.courses().stream().map(Results.Course::server).toList());
        assertEquals(timeline.moments(), read.courses().getFirst().moments());
    }
}
