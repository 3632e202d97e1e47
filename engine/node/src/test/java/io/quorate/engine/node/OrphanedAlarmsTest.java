package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;

import java.util.List;

/** Tests which alarms the leader clears by itself. */
class OrphanedAlarmsTest {
    @Test
    void spaceAlarmEndsWithItsMember() {
        try (TestCluster cluster = TestCluster.of(2)) {
            Node leader = cluster.leader().node;
            long removedId = cluster.followers().getFirst().id();
            // They are listed in this order, so the first would be cleared first.
            var ofClient = new Alarm(1, Alarm.NOSPACE);
            var corrupt = new Alarm(removedId, Alarm.CORRUPT);
            raise(leader, ofClient, new Alarm(removedId, Alarm.NOSPACE), corrupt);

            await(leader.kv().propose(new Command.MemberRemove(removedId)));
            Wait.until(() -> leader.state().alarms().size() < 3);
            assertEquals(List.of(ofClient, corrupt), leader.state().alarms());
        }
    }

    /** That is the state after a restore with other members. */
    @Test
    void storedSpaceAlarmOfAnUnknownMemberEnds() {
        var log = new SimulatedLog();
        var store = new SimulatedStore();
        var ofNoMember = new Alarm(0, Alarm.NOSPACE);
        Alarm own;
        try (TestMember member = new TestMember(log, store).awaitReady()) {
            own = new Alarm(member.node.cluster().memberId(), Alarm.NOSPACE);
            // The highest unsigned ID is listed last.
            raise(member.node, ofNoMember, own, new Alarm(-1, Alarm.NOSPACE));
        }
        var stored = store.copyAfterCrash(log, () -> 0);
        try (TestMember member = new TestMember(stored.log(), stored.store()).awaitReady()) {
            Wait.until(() -> {
                member.tick();
                return member.node.state().alarms().size() < 3;
            });
            assertEquals(List.of(ofNoMember, own), member.node.state().alarms());
        }
    }

    private static void raise(Node node, Alarm... alarms) {
        for (Alarm alarm : alarms) await(node.kv().propose(new Command.RaiseAlarm(alarm)));
    }
}
