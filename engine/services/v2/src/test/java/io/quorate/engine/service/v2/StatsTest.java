package io.quorate.engine.service.v2;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the statistics of a single member. {@code AppendStatisticsTest} covers traffic between
 * members.
 */
class StatsTest {
    private static final String TIME_PATTERN = "\"\\d{4}-\\d\\d-\\d\\dT[0-9:.]+Z\"";

    @Test
    @Tag("VM-12")
    void selfStatsReportMemberAndLeader() {
        try (V2Member member = new V2Member()) {
            String selfStats = member.send("GET /v2/stats/self").body();
            assertTrue(
                    selfStats.matches(
                            "\\{\"name\":\"default\",\"id\":\"b71f75320dc06a6c\",\"state\":\"StateLeader\",\"startTime\":"
                                    + TIME_PATTERN
                                    + ",\"leaderInfo\":\\{\"leader\":\"b71f75320dc06a6c\",\"uptime\":\"[0-9.µms]+\",\"startTime\":"
                                    + TIME_PATTERN
                                    + "},\"recvAppendRequestCnt\":0,\"sendAppendRequestCnt\":0}"),
                    selfStats);
        }
    }

    @Test
    @Tag("VM-15")
    void storeStatsCountOperations() {
        try (V2Member member = new V2Member()) {
            member.send("PUT /v2/keys/a value=1");
            member.send("GET /v2/keys/a");
            member.send("GET /v2/keys/a");
            member.send("GET /v2/keys/b");
            String storeStats = member.send("GET /v2/stats/store").body();
            assertTrue(
                    storeStats.startsWith(
                            "{\"getsSuccess\":2,\"getsFail\":1,\"setsSuccess\":1,\"setsFail\":0,"),
                    storeStats);
        }
    }
}
