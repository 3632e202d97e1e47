package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.node.testing.TestMember.errorOf;
import static io.quorate.engine.settings.FeatureSettings.COMPACTION_BATCH_LIMIT;
import static io.quorate.engine.settings.FeatureSettings.COMPACTION_SLEEP_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.QUOTA_BACKEND_BYTES;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.mvcc.RevisionPins.Pin;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.ForwardingStateStore;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tests that compacted history raises no alarm and stays bounded, although nothing else lets its
 * deletion keep up: the clock stands still, so pins do not expire, and a pause lasts an hour.
 */
class CompactedHistoryTest {
    private static final long QUOTA = 100_000;
    private static final String VALUE = "x".repeat(5_000);

    /** The quota, a quarter of it, and the write that crosses that limit. */
    private static final long MAX_STORE_BYTES = QUOTA + QUOTA / 4 + 2L * VALUE.length();

    private final SimulatedLog log = new SimulatedLog();
    private final SimulatedStore store = new SimulatedStore();
    private final AtomicLong peakStoreBytes = new AtomicLong();
    private TestMember member;
    private StateReader state;

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void readerLosesItsRevisionOnlyWhenTheQuotaIsExceeded() {
        start(QUOTA, TestMember.CONFIG);
        Pin pin = state.kv().pins().pin(state.revision());

        for (int i = 0; i < 100; i++) {
            compact(await(member.put("k", VALUE)).revision());
            if (i == 15) assertTrue(pin.isValid());
        }

        assertFalse(pin.isValid());
        assertBoundedWithoutAlarm();
    }

    @Test
    void writesThatOutpaceCompactionAreSlowedDown() {
        start(QUOTA, TestMember.CONFIG);

        proposeInOneBatch(overwritesAndCompactions(200)).forEach(TestMember::await);

        assertBoundedWithoutAlarm();
    }

    @Test
    void liveDataRaisesTheAlarmAlthoughACompactionIsAlwaysPending() {
        start(QUOTA, TestMember.CONFIG);
        List<Command> commands = new ArrayList<>();
        for (int i = 1; i <= 40; i++) {
            commands.add(TestMember.putCommand("k" + i, VALUE));
            commands.add(new Command.Compact(state.revision() + i, false));
        }

        List<CompletableFuture<Result>> results = proposeInOneBatch(commands);

        assertEquals(EtcdError.NO_SPACE, errorOf(results.get(results.size() - 2)));
        Wait.until(() -> !state.alarms().isEmpty());
        assertEquals(
                List.of(new Alarm(member.node.cluster().memberId(), Alarm.NOSPACE)),
                state.alarms());
    }

    @Test
    void memberThatHasNotAppliedTheCompactionRaisesNoAlarm() {
        start(QUOTA, TestMember.CONFIG);
        for (int i = 0; i < 15; i++) await(member.put("k", VALUE));
        long revision = state.revision();
        store.stall();
        var _ = member.put("stalled", "");
        Wait.until(() -> state.revision() > revision);
        long committedIndex = member.node.maintenance().status().committedIndex();
        var _ = member.node.kv().propose(new Command.Compact(revision, false));
        Wait.until(() -> member.node.maintenance().status().committedIndex() > committedIndex);

        CompletableFuture<Result> put = member.put("large", VALUE.repeat(8));
        store.release();

        await(put);
        assertEquals(List.of(), state.alarms());
    }

    @Test
    void compactedKeysRaiseNoMemoryAlarm() {
        MemoryBudget memory = MemoryBudget.ofHeap(16 << 20);
        start(-1, TestMember.CONFIG.with(memory));
        Pin pin = state.kv().pins().pin(state.revision());
        String suffix = "k".repeat((int) (memory.stateBytes() / 100));
        int written = 0;

        while (written < 300) {
            byte[] key = bytes(written + suffix);
            var put = member.put(written + suffix, "");
            if (put.handle((result, thrown) -> thrown != null).join()) {
                assertEquals(EtcdError.OVERLOADED, errorOf(put));
                member.advanceClock(Duration.ofSeconds(10));
                Wait.until(() -> state.storage().memoryBytes() <= memory.stateBytes());
                continue;
            }
            written++;
            var delete = new Command.DeleteRange(key, new byte[0]);
            compact(await(member.node.kv().propose(delete)).revision());
        }

        assertFalse(pin.isValid());
        assertEquals(List.of(), state.alarms());
    }

    @Test
    void liveKeysRaiseTheMemoryAlarmAlthoughACompactionIsAlwaysPending() {
        MemoryBudget memory = MemoryBudget.ofHeap(16 << 20);
        start(-1, TestMember.CONFIG.with(memory));
        String suffix = "k".repeat((int) (memory.stateBytes() / 100));
        for (int i = 0; state.storage().memoryBytes() < memory.stateBytes() / 100 * 95; i++) {
            await(member.put(i + suffix, ""));
        }
        List<Command> commands = new ArrayList<>();
        for (int i = 1; i <= 12; i++) {
            commands.add(TestMember.putCommand(-i + suffix, ""));
            commands.add(new Command.Compact(state.revision() + i, false));
        }

        var _ = proposeInOneBatch(commands);

        Wait.until(() -> !state.alarms().isEmpty());
        assertEquals(
                List.of(new Alarm(member.node.cluster().memberId(), Alarm.NOSPACE)),
                state.alarms());
    }

    private List<Command> overwritesAndCompactions(int count) {
        List<Command> commands = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            commands.add(TestMember.putCommand("k", VALUE));
            commands.add(new Command.Compact(state.revision() + i, false));
        }
        return commands;
    }

    /** The proposer sees an empty store, as it would if the commands came from another member. */
    private List<CompletableFuture<Result>> proposeInOneBatch(List<Command> commands) {
        log.stall();
        var results = commands.stream().map(member.node.kv()::propose).toList();
        log.release();
        return results;
    }

    private void compact(long revision) {
        await(member.node.kv().propose(new Command.Compact(revision, false)));
    }

    private void assertBoundedWithoutAlarm() {
        assertEquals(List.of(), state.alarms());
        assertTrue(peakStoreBytes.get() <= MAX_STORE_BYTES, peakStoreBytes + " bytes");
    }

    private void start(long quota, NodeConfig config) {
        var measuredStore =
                new ForwardingStateStore(store) {
                    @Override
                    public CompletableFuture<Void> commit(
                            WriteBatch batch, LogPosition position, Durability durability) {
                        CompletableFuture<Void> future = super.commit(batch, position, durability);
                        peakStoreBytes.accumulateAndGet(sizeInUse(), Math::max);
                        return future;
                    }
                };
        member =
                new TestMember(
                                config.with(QUOTA_BACKEND_BYTES, quota)
                                        .with(COMPACTION_BATCH_LIMIT, 2)
                                        .with(COMPACTION_SLEEP_INTERVAL, "1h"),
                                log,
                                measuredStore)
                        .awaitReady();
        state = member.node.state();
    }
}
