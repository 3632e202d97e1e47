package io.quorate.engine.node.peer;

import com.google.protobuf.ByteString;

import io.quorate.engine.node.codec.RaftMessage;
import io.quorate.engine.raft.protocol.MessageType;

import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/**
 * Finds out whether a member that has just started is connected to every running voter, so that a
 * rolling update can stop the next one (ADR 12). Thread-safe.
 *
 * <p>A member cannot tell a voter that is down from one that it cannot reach. Heartbeats and their
 * responses therefore list the voters that their sender is connected to, and a voter counts as
 * running if a recent list contains it. Members that run etcd send no list.
 *
 * <p>Once the check has passed, it is not repeated. Otherwise every restart of another member would
 * make this one unready for a moment.
 */
public final class VoterConnections {
    /** Bounds the lists that are kept. No cluster has as many voters. */
    private static final int MAX_VOTERS = 64;

    private record Report(ByteString voterIds, long tick) {}

    private final long localId;
    private final int reportLifetimeTicks;
    private final LongPredicate isConnected;

    private volatile ByteString localReport = ByteString.EMPTY;
    private volatile boolean passed;

    // Guarded by this. The reports are keyed by their sender.
    private final Map<Long, Report> reports = new HashMap<>();
    private long ticks;

    /**
     * Creates the check.
     *
     * @param reportLifetimeTicks for how many ticks a peer's list is used
     * @param isConnected tests whether this member is connected to a peer; must not block
     */
    public VoterConnections(long localId, int reportLifetimeTicks, LongPredicate isConnected) {
        this.localId = localId;
        this.reportLifetimeTicks = reportLifetimeTicks;
        this.isConnected = isConnected;
    }

    /** Updates this member's list, and expires those of its peers. Called at each Raft tick. */
    public synchronized void tick(List<Long> voterIds) {
        ByteBuffer ids = ByteBuffer.allocate(voterIds.size() * Long.BYTES);
        for (long id : voterIds) {
            if (id != localId && isConnected.test(id)) ids.putLong(id);
        }
        localReport = ByteString.copyFrom(ids.flip());
        ticks++;
        reports.values().removeIf(report -> ticks - report.tick() > reportLifetimeTicks);
    }

    /** Adds this member's list to an outgoing heartbeat or heartbeat response. */
    public RaftMessage addTo(RaftMessage raft) {
        MessageType type = raft.message().type();
        return type == MessageType.HEARTBEAT || type == MessageType.HEARTBEAT_RESP
                ? raft.withConnectedVoters(localReport)
                : raft;
    }

    /** Records the list in an incoming message, if there is one. */
    public void onReceived(long from, RaftMessage raft) {
        ByteString ids = raft.connectedVoters();
        if (passed || ids.isEmpty() || ids.size() > MAX_VOTERS * Long.BYTES) return;
        synchronized (this) {
            if (reports.size() < MAX_VOTERS) reports.put(from, new Report(ids, ticks));
        }
    }

    /**
     * Returns the running voters that this member is not connected to, in ascending order. The
     * result is empty if no peer has sent a list, and after the check has passed.
     */
    public synchronized Set<Long> missingVoters() {
        Set<Long> missing = new TreeSet<>(Long::compareUnsigned);
        if (passed) return missing;
        for (Report report : reports.values()) {
            LongBuffer ids = report.voterIds().asReadOnlyByteBuffer().asLongBuffer();
            while (ids.hasRemaining()) missing.add(ids.get());
        }
        missing.removeIf(id -> id == localId || isConnected.test(id));
        passed = missing.isEmpty() && !reports.isEmpty();
        return missing;
    }
}
