package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.Keys;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmType;
import io.quorate.api.proto.TxnRequest;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

import java.util.List;
import java.util.stream.IntStream;

/** Overwrites keys on a member that has no settings for compaction. */
class DefaultCompactionIT extends MemberTestBase {
    private static final int QUOTA_BYTES = 2 << 20;

    @Test
    void historyIsCompactedBeforeItFillsTheQuota() {
        QuorateServer server = start(member(0).set("quota-backend-bytes", QUOTA_BYTES));
        try (Client client = server.client(CLIENT)) {
            // Each put takes more than a third of the free space, and so ends a generation.
            for (int percent : List.of(40, 25, 15)) {
                long revision = client.maintenance().status().getHeader().getRevision();
                client.kv().put("key", "v".repeat(QUOTA_BYTES / 100 * percent));
                String compacted = "\netcd_debugging_mvcc_compact_revision " + revision + "\n";
                Wait.until(() -> server.metrics().contains(compacted));
            }
            Wait.until(() -> client.maintenance().status().getDbSizeInUse() < QUOTA_BYTES / 2);
        }
        assertEquals(List.of(), server.alarms());
    }

    @Test
    @Tag("ci")
    void historyIsCompactedBeforeItFillsTheMemory() {
        QuorateServer server = start(member(0).set("memory-limit", "64MiB"));
        try (Client client = server.client(CLIENT)) {
            // Live keys take about 80% of the state share, which leaves room for 300,000 versions.
            for (int i = 0; i < 80; i++) client.kv().txn(puts(i + "/" + "k".repeat(800)));
            TxnRequest overwrites = puts("");
            for (int i = 0; i < 5_000; i++) client.kv().txn(overwrites);
        }
        assertEquals(List.of(), server.alarms());
    }

    /** Follows the embedding guide. */
    @Test
    void fullMemberRecoversAfterDeletionsAndCompaction() {
        QuorateServer server = start(member(0).set("quota-backend-bytes", QUOTA_BYTES));
        String value = "v".repeat(QUOTA_BYTES / 8);
        try (Client client = server.client(CLIENT)) {
            Executable fill =
                    () -> IntStream.range(0, 99).forEach(i -> client.kv().put("k" + i, value));
            assertFails(StatusRuntimeException.class, "space exceeded", fill);
            for (int i = 0; i < 8; i++) client.kv().delete("k" + i);

            try {
                client.kv().compact(client.maintenance().status().getHeader().getRevision(), true);
            } catch (CompactedException alreadyDone) {
                // The member has compacted by itself.
            }
            for (AlarmMember alarm : server.alarms()) {
                client.maintenance()
                        .alarm(
                                AlarmRequest.newBuilder()
                                        .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                                        .setMemberID(alarm.getMemberID())
                                        .setAlarm(AlarmType.NOSPACE)
                                        .build());
            }

            client.kv().put("key", value);
        }
    }

    private static TxnRequest puts(String prefix) {
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < 128; i++) {
            txn.addSuccessBuilder().getRequestPutBuilder().setKey(Keys.of(prefix + i));
        }
        return txn.build();
    }
}
