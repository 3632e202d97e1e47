package io.quorate.api.client;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Follows the leader of an election without being a candidate. It continues through outages, like
 * the {@link PrefixCache} on which it is built. Thread-safe.
 */
public final class LeaderObserver implements AutoCloseable {
    private final String name;
    private final PrefixCache candidates;

    LeaderObserver(
            String name, PrefixCache candidates, Consumer<Optional<Election.Leader>> listener) {
        this.name = name;
        this.candidates = candidates;
        var reported = new AtomicReference<>(Optional.<Election.Leader>empty());
        candidates.addListener(change -> {
            Optional<Election.Leader> leader = leader();
            if (!reported.getAndSet(leader).equals(leader)) listener.accept(leader);
        });
    }

    /**
     * Returns the latest known leader, or empty if there is none; see {@link PrefixCache#snapshot}.
     */
    public Optional<Election.Leader> leader() {
        return Election.Leader.among(name, candidates.snapshot().entries().stream());
    }

    /** Returns whether {@link #leader} is up to date; see {@link PrefixCache#isCurrent}. */
    public boolean isCurrent() {
        return candidates.isCurrent();
    }

    /** Stops observing. Idempotent. */
    @Override
    public void close() {
        candidates.close();
    }
}
