package io.quorate.benchmarks.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.benchmarks.client.LoadProfile;

import org.junit.jupiter.api.Test;

final class AcknowledgementLogTest {
    @Test
    void lossStartsAtFirstAcknowledgementAboveTheRevisionDespiteReordering() {
        var profile = new LoadProfile(1, 1, 16, 16, 1, 0, 1);
        var log = new AcknowledgementLog(Workload.Kind.PUT.create(profile));
        log.add(100, 2);
        log.add(200, 5);
        log.add(300, 3);
        log.add(700, 6);

        assertEquals(600, log.nanosAfter(1));
        assertEquals(500, log.nanosAfter(3));
        assertEquals(0, log.nanosAfter(6));
    }
}
