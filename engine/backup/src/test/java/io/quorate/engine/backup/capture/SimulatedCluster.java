package io.quorate.engine.backup.capture;

import io.quorate.engine.backup.format.LogPoint;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.spi.storage.LogEntry;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** A committed log and its members. All simulated clusters have the same cluster and member IDs. */
final class SimulatedCluster {
    /** The start of a request whose header has an ID of one varint with eight bytes. */
    private static final byte[] HEADER = {(byte) 0xa2, 0x06, 9, 0x08};

    /** The data after some entries: the number of requests, and a hash of all of them. */
    record State(long revision, long hash) {
        static final State EMPTY = new State(1, 0);

        State apply(LogEntry entry) {
            if (!LogPoint.isAnchor(entry)) return this;
            return new State(
                    revision + 1, hash * 31 + ByteBuffer.wrap(entry.data()).getLong(HEADER.length));
        }
    }

    final List<SimulatedMember> members = new ArrayList<>();
    double writeProbability;
    long leader;

    private final Simulation simulation;
    private final List<LogEntry> log = new ArrayList<>();
    private final List<State> states = new ArrayList<>(List.of(State.EMPTY));
    private long term = 1;

    /** Bootstraps a cluster. Its first entries are the same every time. */
    SimulatedCluster(Simulation simulation, int size) {
        this.simulation = simulation;
        simulation.commitTimes.putIfAbsent(State.EMPTY, simulation.now());
        for (int id = 1; id <= size; id++) {
            members.add(new SimulatedMember(simulation, this, id));
            commit(EntryType.CONF_CHANGE, new byte[] {(byte) id});
        }
        elect(members.getFirst());
    }

    /** Starts a cluster from a copy of this one's disks as of an index. */
    SimulatedCluster copyAt(long index) {
        var copy = new SimulatedCluster(simulation, members.size());
        for (long i = copy.lastIndex() + 1; i <= index; i++) {
            copy.log.add(entry(i));
            copy.states.add(state(i));
            copy.term = entry(i).term();
        }
        copy.elect(copy.members.getFirst());
        return simulation.add(copy);
    }

    long lastIndex() {
        return log.size();
    }

    LogEntry entry(long index) {
        return log.get((int) index - 1);
    }

    State state(long index) {
        return states.get((int) index);
    }

    State state() {
        return states.getLast();
    }

    SimulatedMember member(long id) {
        return members.get((int) id - 1);
    }

    void elect(SimulatedMember member) {
        leader = member.memberId();
        term++;
        commit(EntryType.NORMAL, new byte[0]);
    }

    void write() {
        ByteBuffer request = ByteBuffer.allocate(HEADER.length + Long.BYTES).put(HEADER);
        request.putLong((simulation.random.nextLong() | 0x8080_8080_8080_8000L) & ~0x80L);
        commit(EntryType.NORMAL, request.array());
    }

    private void commit(EntryType type, byte[] data) {
        log.add(new LogEntry(lastIndex() + 1, term, type.ordinal(), data));
        states.add(state().apply(log.getLast()));
        simulation.commitTimes.putIfAbsent(state(), simulation.now());
    }

    void tick() {
        if (simulation.chance(writeProbability)) write();
        members.forEach(SimulatedMember::tick);
    }

    /** Returns whether every member that has a backup reports that it is complete. */
    boolean hasNoLag() {
        return members.stream().allMatch(member -> !member.hasBackup || member.isBackedUp());
    }

    /** Returns the sum of the members' gap counters. */
    double gapsReported() {
        return members.stream().mapToDouble(member -> member.metric("gaps_total")).sum();
    }

    List<Long> uploaders() {
        return members.stream()
                .filter(SimulatedMember::isUploading)
                .map(SimulatedMember::memberId)
                .toList();
    }
}
