package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.errorOf;
import static io.quorate.engine.settings.MemberSettings.QUOTA_BACKEND_BYTES;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.toolkit.ForwardingStateStore;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

/** Tests the quota, alarms and downgrade on a running member. */
class QuotaAndDowngradeTest {
    private static final long QUOTA = 4096;

    private final SimulatedLog log = new SimulatedLog();
    private TestMember member = start(QUOTA, log);

    private static TestMember start(long quota, SimulatedLog log) {
        return start(quota, log, new SimulatedStore());
    }

    private static TestMember start(long quota, SimulatedLog log, StateStore store) {
        var config = TestMember.CONFIG.with(QUOTA_BACKEND_BYTES, quota);
        return new TestMember(config, log, store).awaitReady();
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private Alarm localAlarm() {
        return new Alarm(member.node.cluster().memberId(), Alarm.NOSPACE);
    }

    @Test
    void valueThatAPutKeepsCountsAgainstTheQuota() {
        await(member.put("k", "x".repeat((int) QUOTA * 3 / 5)));
        long revision = member.node.state().revision();
        var keepValue =
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k"))
                                .setIgnoreValue(true)
                                .build());

        assertEquals(EtcdError.NO_SPACE, errorOf(member.node.kv().propose(keepValue)));
        assertEquals(revision, member.node.state().revision());
    }

    @Test
    @Tag("SE-46")
    @Tag("SE-48")
    @Tag("SE-49")
    @Tag("ME-35")
    @Tag("FL-14")
    void putBeyondQuotaIsRejectedAndRaisesAlarm() {
        await(member.put("k", "v"));
        assertEquals(EtcdError.NO_SPACE, errorOf(member.put("big", "x".repeat((int) QUOTA))));
        assertNull(member.get("big"));
        assertEquals(List.of(localAlarm()), member.node.state().alarms());
        String series =
                "etcd_debugging_server_alarms{alarm_type=\"NOSPACE\",server_id=\""
                        + Long.toHexString(member.node.cluster().memberId())
                        + "\"} ";
        assertTrue(member.metricsText().contains(series + "1\n"));

        assertEquals(
                EtcdError.NO_SPACE,
                errorOf(member.put("k", "w")),
                "writes must be rejected until the alarm is disarmed");
        await(
                member.node
                        .kv()
                        .propose(new Command.DeleteRange(TestMember.bytes("k"), new byte[0])));
        assertNull(member.get("k"));
        await(member.node.kv().propose(new Command.ClearAlarm(localAlarm())));
        assertTrue(member.metricsText().contains(series + "0\n"));
        await(member.put("k", "w"));
        assertNotNull(member.get("k"));
    }

    /** Each put fits when it is proposed, but together they exceed the quota. */
    @Test
    @Tag("SE-47")
    void putThatExceedsQuotaOnApplyIsStillApplied() {
        log.stall();
        var firstPut = member.put("a", "x".repeat((int) QUOTA / 2));
        var secondPut = member.put("b", "x".repeat((int) QUOTA / 2));
        log.release();
        await(firstPut);
        assertEquals(EtcdError.NO_SPACE, errorOf(secondPut));
        assertEquals(List.of(localAlarm()), member.node.state().alarms());
        assertNotNull(member.get("b"));
    }

    @Test
    void spaceThatTheBackendHasNotReclaimedDoesNotCount() {
        member.close();
        StateStore fragmentedStore =
                new ForwardingStateStore(new SimulatedStore()) {
                    @Override
                    public long sizeOnDisk() {
                        return 2 * QUOTA;
                    }
                };
        member = start(QUOTA, new SimulatedLog(), fragmentedStore);
        await(member.put("k", "v"));
        assertEquals(List.of(), member.node.state().alarms());
    }

    /** The tombstones of the keys are as large as the keys, and survive the compaction. */
    @Test
    void runbookRecoversStoreThatIsFilledWithLargeKeys() {
        String prefix = "k".repeat((int) QUOTA / 4);
        for (int i = 0; i < 3; i++) await(member.put(prefix + i, ""));
        assertEquals(EtcdError.NO_SPACE, errorOf(member.put(prefix + 3, "")));

        await(
                member.node
                        .kv()
                        .propose(
                                new Command.DeleteRange(
                                        TestMember.bytes("k"), TestMember.bytes("l"))));
        await(member.node.kv().propose(new Command.Compact(member.node.state().revision(), false)));
        member.node.maintenance().defragment();
        await(member.node.kv().propose(new Command.ClearAlarm(localAlarm())));

        await(member.put(prefix + 3, ""));
        assertEquals(List.of(), member.node.state().alarms());
    }

    @Test
    @Tag("SE-44")
    void negativeQuotaDisablesLimit() {
        member.close();
        member = start(-1, new SimulatedLog());
        await(member.put("big", "x".repeat((int) QUOTA)));
        assertNotNull(member.get("big"));
    }

    @Test
    @Tag("MA-20")
    @Tag("MA-21")
    @Tag("ME-17")
    @Tag("DG-03")
    void downgradeLowersClusterVersionUntilCanceled() {
        await(member.node.kv().propose(new Command.Downgrade(new DowngradeInfo(true, "3.6.0"))));
        await(member.put("k", "v"));
        assertEquals("3.6.0", member.node.maintenance().status().clusterVersion());
        String text = member.metricsText();
        assertTrue(text.contains("etcd_cluster_version{cluster_version=\"3.6\"} 1\n"), text);
        assertTrue(text.contains("etcd_cluster_version{cluster_version=\"3.7\"} 0\n"), text);

        await(member.node.kv().propose(new Command.Downgrade(DowngradeInfo.NONE)));
        await(member.put("k", "v"));
        assertEquals("3.7.0", member.node.maintenance().status().clusterVersion());
    }
}
