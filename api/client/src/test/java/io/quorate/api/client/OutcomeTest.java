package io.quorate.api.client;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.quorate.api.client.rpc.Statuses;

import org.junit.jupiter.api.Test;

/** Tests which failures show that a write was not applied. */
class OutcomeTest {
    @Test
    void writeWithAnOversizedResponseIsNotReportedAsRejected() {
        String applied = "etcdserver: request was applied, but its response is too large";
        String compacted = "etcdserver: mvcc: required revision has been compacted";

        assertFalse(Statuses.hadNoEffect(Status.OUT_OF_RANGE.withDescription(applied)));
        assertTrue(Statuses.hadNoEffect(Status.OUT_OF_RANGE.withDescription(compacted)));
    }
}
