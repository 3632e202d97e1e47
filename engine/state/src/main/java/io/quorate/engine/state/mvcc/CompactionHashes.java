package io.quorate.engine.state.mvcc;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The hashes of the most recent compactions since the process started. The apply thread writes, and
 * any thread reads.
 */
public final class CompactionHashes {
    private static final int MAX_HASHES = 10;

    private volatile List<KvHash> hashes = List.of();

    /** Returns the hashes, oldest first. */
    public List<KvHash> list() {
        return hashes;
    }

    public Optional<KvHash> findByRevision(long revision) {
        return hashes.stream().filter(hash -> hash.hashRevision() == revision).findFirst();
    }

    void add(KvHash hash) {
        List<KvHash> updatedHashes = new ArrayList<>(hashes);
        updatedHashes.add(hash);
        updatedHashes.sort(Comparator.comparingLong(KvHash::hashRevision));
        hashes =
                List.copyOf(
                        updatedHashes.subList(
                                Math.max(0, updatedHashes.size() - MAX_HASHES),
                                updatedHashes.size()));
    }
}
