package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.engine.node.raft.ReplicaState;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.model.Alarm;

import java.util.List;
import java.util.stream.Stream;

/**
 * Keeps a replica's lack of space to itself (ADR 47). A voter raises the NOSPACE alarm, which stops
 * writes on all members. A replica only reports that alarm to its own clients, for as long as the
 * cause lasts. The cluster keeps growing meanwhile, so the replica pauses replication while its
 * disk is full, and before it runs out of memory. Thread-safe.
 */
public final class ReplicaSpace {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final StateReader state;
    private final ReplicaState replica;
    private final BackendQuota quota;
    private final StateMemoryLimit memory;
    private final DiskSpaceMonitor disk;

    public ReplicaSpace(
            StateReader state,
            ReplicaState replica,
            BackendQuota quota,
            StateMemoryLimit memory,
            DiskSpaceMonitor disk) {
        this.state = state;
        this.replica = replica;
        this.quota = quota;
        this.memory = memory;
        this.disk = disk;
    }

    /** Returns {@link DiskSpaceMonitor#alarms}, and the local alarm of a replica over a limit. */
    public List<Alarm> alarms() {
        List<Alarm> alarms = disk.alarms();
        var own = new Alarm(replica.memberId(), Alarm.NOSPACE);
        if (!replica.isReadReplica() || alarms.contains(own)) return alarms;
        boolean exceeded =
                replica.isReplicationPaused()
                        || (!state.kv().hasCompactedHistory()
                                && quota.pressure(0).max(memory.pressure()) != SpacePressure.NONE);
        return exceeded ? Stream.concat(Stream.of(own), alarms.stream()).toList() : alarms;
    }

    /** Pauses or resumes replication. Called by the ticker thread. */
    public void tick() {
        boolean paused =
                replica.isReadReplica()
                        && (disk.isDiskFull() || memory.pressure() == SpacePressure.CRITICAL);
        if (paused == replica.isReplicationPaused()) return;
        replica.setReplicationPaused(paused);
        if (!paused) {
            LOG.log(INFO, "resumed replication to this replica");
        } else if (disk.isDiskFull()) {
            LOG.log(WARNING, "paused replication to this replica; free space on its disk");
        } else {
            LOG.log(WARNING, "paused replication to this replica; raise its memory limit");
        }
    }
}
