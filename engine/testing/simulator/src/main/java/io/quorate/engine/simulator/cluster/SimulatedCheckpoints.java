package io.quorate.engine.simulator.cluster;

import io.quorate.engine.simulator.scenario.CrashPoint.Step;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.checkpoint.CheckpointStore;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;

/**
 * The index checkpoints on a {@link VirtualDisk}. A member would silently rebuild its index if its
 * checkpoint were missing, so deleting one that a restart could need is a violation.
 */
final class SimulatedCheckpoints implements CheckpointStore {
    private final VirtualDisk disk;
    private final TreeMap<Long, List<byte[]>> blocksById = new TreeMap<>();
    private long lastId;

    SimulatedCheckpoints(VirtualDisk disk) {
        this.disk = disk;
    }

    void copyFrom(SimulatedCheckpoints original) {
        original.blocksById.forEach((id, blocks) -> blocksById.put(id, new ArrayList<>(blocks)));
        lastId = original.lastId;
    }

    /** Returns how far the newest checkpoint has got, or null if there is none. */
    @Nullable Step currentStep() {
        if (blocksById.isEmpty()) return null;
        long newestId = blocksById.lastKey();
        if (disk.currentState().checkpointId() != newestId) return Step.WRITTEN;
        if (disk.durableState().checkpointId() != newestId) return Step.REFERENCED;
        return blocksById.size() > 1 ? Step.FLUSHED : Step.OLD_DELETED;
    }

    /** Removes the last block of the newest checkpoint, as if its writer had not got that far. */
    void truncateNewest() {
        List<byte[]> blocks = blocksById.lastEntry().getValue();
        if (!blocks.isEmpty()) blocks.removeLast();
    }

    @Override
    public Writer create() {
        long id = ++lastId;
        List<byte[]> blocks = new ArrayList<>();
        blocksById.put(id, blocks);
        return new Writer() {
            @Override
            public long id() {
                return id;
            }

            @Override
            public void write(byte[] block) throws IOException {
                if (disk.isFull()) throw new IOException("the simulated disk is full");
                blocks.add(block);
            }

            @Override
            public void sync() {}

            @Override
            public void close() {}
        };
    }

    @Override
    public Reader open(long id) throws IOException {
        List<byte[]> blocks = blocksById.get(id);
        if (blocks == null) throw new IOException("checkpoint " + id + " does not exist");
        Iterator<byte[]> remaining = blocks.iterator();
        return new Reader() {
            @Override
            public byte @Nullable [] read() {
                return remaining.hasNext() ? remaining.next() : null;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public List<Long> list() {
        return List.copyOf(blocksById.keySet());
    }

    @Override
    public void delete(long id) {
        if (id == disk.durableState().checkpointId() || id == disk.currentState().checkpointId()) {
            throw new InvariantViolationError(
                    "index checkpoint " + id + " is deleted while in use");
        }
        blocksById.remove(id);
    }
}
