package io.quorate.engine.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.node.metrics.AppendStatistics.FollowerStats;
import io.quorate.engine.node.metrics.AppendStatistics.Rate;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.TimeUnit;

/** Member 1 is the leader and member 2 its follower. */
final class AppendStatisticsTest {
    private long nowMillis = 7_000;
    private final AppendStatistics statistics =
            new AppendStatistics(() -> TimeUnit.MILLISECONDS.toNanos(nowMillis));

    @Test
    @Tag("VM-13")
    @Tag("VM-16")
    void reportsLatencyInMilliseconds() {
        assertEquals(new FollowerStats(0, 0, 0, 0, 0, 0, 0), statistics.followerStats(2));
        append(5);
        nowMillis += 2;
        append(6);
        acknowledge(5);
        append(7);
        nowMillis += 4;
        acknowledge(6);
        acknowledge(7);
        assertEquals(new FollowerStats(4, 3, 1, 2, 4, 0, 3), statistics.followerStats(2));
    }

    @Test
    @Tag("VM-13")
    void lostMessageIsNotSampled() {
        append(5);
        statistics.recordFailure(2);
        nowMillis += 1_000;
        append(5);
        nowMillis += 1;
        acknowledge(5);
        assertEquals(new FollowerStats(1, 1, 0, 1, 1, 1, 1), statistics.followerStats(2));
    }

    @Test
    @Tag("VM-12")
    void rateCoversRecentMessagesAndDropsToZeroWhenIdle() {
        for (int i = 0; i < 5; i++) {
            append(i);
            nowMillis += 250;
        }
        assertEquals(new Rate(5, 5, 500), statistics.sent());
        assertEquals(new Rate(0, 0, 0), statistics.received());
        nowMillis += 1_000;
        assertEquals(new Rate(5, 0, 0), statistics.sent());
    }

    @Test
    @Tag("VM-13")
    void commitNoticeIsNotSampled() {
        byte[] commitNoticeContext = {1};
        statistics.sent(
                new Message(
                        MessageType.APP,
                        2,
                        1,
                        1,
                        1,
                        4,
                        List.of(),
                        4,
                        0,
                        null,
                        false,
                        0,
                        commitNoticeContext,
                        List.of()),
                10);
        nowMillis += 60_000;
        append(5);
        nowMillis += 1;
        acknowledge(5);
        assertEquals(new FollowerStats(1, 1, 0, 1, 1, 0, 1), statistics.followerStats(2));
    }

    private void append(long index) {
        statistics.sent(message(MessageType.APP, 2, 1, index), 100);
    }

    private void acknowledge(long index) {
        statistics.received(message(MessageType.APP_RESP, 1, 2, index), 10);
    }

    private static Message message(MessageType type, long to, long from, long index) {
        return new Message(
                type, to, from, 1, 1, index, List.of(), 0, 0, null, false, 0, null, List.of());
    }
}
