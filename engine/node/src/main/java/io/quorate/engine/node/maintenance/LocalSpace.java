package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.node.raft.LocalRaftState.Space;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.model.Alarm;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Keeps a member's lack of space to itself, so that the others continue (ADR 47). Each state ends
 * with its cause. Thread-safe.
 *
 * <pre>
 * cause                                      state
 * -----------------------------------------  -----------
 * a local limit is exceeded                  OVER_LIMIT
 * no disk space for a snapshot               NO_SNAPSHOT
 * no disk space for the log or the state     EXHAUSTED
 * a local memory limit is exceeded by 25%    EXHAUSTED
 * </pre>
 *
 * <p>A limit is local if it raises no alarm; see {@link SpaceAlarm}.
 */
public final class LocalSpace {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final StateReader state;
    private final LocalRaftState raftState;
    private final SpaceAlarm alarm;
    private final StateMemoryLimit memory;
    private final DiskSpaceMonitor disk;
    private final Set<Runnable> refusalListeners = ConcurrentHashMap.newKeySet();

    public LocalSpace(
            StateReader state,
            LocalRaftState raftState,
            SpaceAlarm alarm,
            StateMemoryLimit memory,
            DiskSpaceMonitor disk) {
        this.state = state;
        this.raftState = raftState;
        this.alarm = alarm;
        this.memory = memory;
        this.disk = disk;
    }

    /**
     * Returns the cluster's alarms, and a local NOSPACE alarm while this member is out of space.
     */
    public List<Alarm> alarms() {
        List<Alarm> alarms = state.alarms();
        var own = new Alarm(raftState.memberId(), Alarm.NOSPACE);
        if (measure() == Space.AVAILABLE || alarms.contains(own)) return alarms;
        return Stream.concat(Stream.of(own), alarms.stream()).toList();
    }

    /** Implements {@code Kv.whileRefusingClients}. */
    public Runnable whileRefusingClients(Runnable listener) {
        refusalListeners.add(listener);
        return () -> refusalListeners.remove(listener);
    }

    /** Publishes the state. Called by the ticker thread. */
    public void tick() {
        Space space = measure();
        if (space != raftState.space()) {
            raftState.setSpace(space);
            log(space);
        }
        if (raftState.isRefusingClients()) refusalListeners.forEach(Runnable::run);
    }

    private Space measure() {
        SpacePressure pressure =
                alarm.isMemoryLimitLocal() ? memory.pressure() : SpacePressure.NONE;
        if (disk.isDiskFull() || pressure == SpacePressure.CRITICAL) return Space.EXHAUSTED;
        if (disk.lacksSpaceForSnapshot()) return Space.NO_SNAPSHOT;
        if (raftState.isReadReplica()) pressure = pressure.max(alarm.quota().pressure(0));
        // Under an alarm, no other member would serve the clients better.
        return pressure == SpacePressure.NONE
                        || state.kv().hasCompactedHistory()
                        || alarm.isActiveForAnyMember()
                ? Space.AVAILABLE
                : Space.OVER_LIMIT;
    }

    private void log(Space space) {
        if (space == Space.AVAILABLE) {
            LOG.log(INFO, "this member has space again");
        } else if (space == Space.OVER_LIMIT) {
            LOG.log(
                    WARNING,
                    "this member is out of space; give it the memory and quota of the others");
        } else if (space == Space.NO_SNAPSHOT || disk.isDiskFull()) {
            LOG.log(WARNING, "this member is out of space; free space on its disk");
        } else {
            LOG.log(WARNING, "this member is out of space; raise its memory limit");
        }
    }
}
