package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.node.testing.TestMember.errorOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.node.maintenance.StateMemoryLimit;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Permission;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Tests the alarm that keeps the replicated state within its share of the memory. */
class StateMemoryAlarmTest {
    private final MemoryBudget memory = MemoryBudget.ofHeap(4 << 20);
    private final TestMember member =
            new TestMember(TestMember.CONFIG.with(memory), new SimulatedLog(), new SimulatedStore())
                    .awaitReady();

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void fullStateStopsGrowthUntilKeysAreDeletedAndCompacted() {
        for (int batch = 0;
                member.node.state().storage().memoryBytes() <= memory.stateBytes();
                batch++) {
            List<Command.Op> puts = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                String key = batch + "/" + i + "x".repeat(500);
                puts.add(TestMember.putCommand(key, ""));
            }
            await(member.node.kv().propose(new Command.Txn(List.of(), puts, List.of())));
        }

        for (Command growth :
                List.of(
                        TestMember.putCommand("k", "v"),
                        new Command.LeaseGrant(1, 60),
                        new AuthCommand.RoleAdd("role"))) {
            assertEquals(EtcdError.NO_SPACE, errorOf(member.node.kv().propose(growth)));
        }
        // An alarm that the apply loop has proposed may still be in flight.
        Wait.until(() -> !member.node.state().alarms().isEmpty());
        Alarm alarm = new Alarm(member.node.cluster().memberId(), Alarm.NOSPACE);
        assertEquals(List.of(alarm), member.node.state().alarms());
        assertNotNull(member.get("0/0" + "x".repeat(500)));
        String capacity = "quorate_memory_capacity_bytes{share=\"state\"} ";
        assertTrue(member.metricsText().contains(capacity), member::metricsText);

        await(member.node.kv().propose(new Command.DeleteRange(bytes("\0"), bytes("\0"))));
        await(member.node.kv().propose(new Command.Compact(member.node.state().revision(), true)));
        assertTrue(member.node.state().storage().memoryBytes() < memory.stateBytes() / 100);
        await(member.node.kv().propose(new Command.ClearAlarm(alarm)));
        await(member.put("k", "v"));
        assertEquals(List.of(), member.node.state().alarms());
    }

    @Test
    void alarmsOfUnknownMembersAreLimited() {
        for (int id = 1; id <= 1024; id++) await(member.node.kv().propose(raiseNoSpace(id)));

        assertEquals(EtcdError.OVERLOADED, errorOf(member.node.kv().propose(raiseNoSpace(1025))));
        await(member.node.kv().propose(raiseNoSpace(member.node.cluster().memberId())));
    }

    private static Command raiseNoSpace(long memberId) {
        return new Command.RaiseAlarm(new Alarm(memberId, Alarm.NOSPACE));
    }

    @Test
    void temporaryExcessRaisesAlarmOnlyIfLarge() {
        AtomicLong used = new AtomicLong();
        StateMemoryLimit limit = new StateMemoryLimit(100, used::get);
        used.set(110);
        assertFalse(limit.update(false, false), "while catching up");
        used.set(120);
        assertFalse(limit.update(true, true), "while compacting");
        used.set(126);
        assertFalse(limit.update(true, true), "compacted history is deleted first");
        used.set(127);
        assertTrue(limit.update(false, false));
        used.set(101);
        assertFalse(limit.update(true, false), "after shrinking");
        used.set(102);
        assertTrue(limit.update(true, false));
    }

    @Test
    void growthDuringCompactionRaisesAlarmOnceItHasFinished() {
        AtomicLong used = new AtomicLong(90);
        StateMemoryLimit limit = new StateMemoryLimit(100, used::get);
        used.set(120);
        assertFalse(limit.update(true, true));
        used.set(110);
        assertTrue(limit.update(true, false));
        assertFalse(limit.update(true, false), "without further growth");
    }

    @Test
    void alarmOfAnotherMemberLimitsGrowthOfRoles() {
        var config = TestMember.CONFIG.with(MemoryBudget.ofHeap(1 << 30));
        try (TestMember large =
                new TestMember(config, new SimulatedLog(), new SimulatedStore()).awaitReady()) {
            await(large.node.kv().propose(raiseNoSpace(7)));
            for (int i = 0; large.node.state().auth().memoryBytes() <= 4 << 20; i++) {
                var permission = new Permission(Permission.READ, new byte[200_000], new byte[0]);
                await(large.node.kv().propose(new AuthCommand.RoleAdd("role" + i)));
                await(
                        large.node
                                .kv()
                                .propose(
                                        new AuthCommand.RoleGrantPermission(
                                                "role" + i, permission)));
            }
            Command add = new AuthCommand.RoleAdd("extra");
            assertEquals(EtcdError.NO_SPACE, errorOf(large.node.kv().propose(add)));

            await(large.node.kv().propose(new Command.ClearAlarm(new Alarm(7, Alarm.NOSPACE))));
            await(large.node.kv().propose(add));
            await(large.node.kv().propose(raiseNoSpace(7)));
            await(large.node.kv().propose(new AuthCommand.RoleDelete("role0")));
        }
    }
}
