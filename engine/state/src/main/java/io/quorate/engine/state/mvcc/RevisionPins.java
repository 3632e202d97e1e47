package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The revisions that unfinished responses are read from. Thread-safe.
 *
 * <p>A pin delays physical compaction beyond its revision, so the versions that are visible at that
 * revision, and all later ones, stay in the index and in the store. It has no effect on the Compact
 * command or on other reads, and it retains no memory.
 *
 * <p>A pin is revoked before anything that it protects is deleted. A reader therefore checks {@link
 * Pin#isValid} <em>after</em> each read, and discards what it has read if the check fails.
 */
public final class RevisionPins {
    /** Guarded by this. */
    private final Set<Pin> pins = new HashSet<>();

    /** Written only while holding this object's monitor. */
    private volatile long oldestRevision = -1;

    /**
     * Returns the revision before which physical compaction may have deleted the history, or -1. It
     * is at most the compact revision, and advances before anything is deleted.
     */
    public long oldestRevision() {
        return oldestRevision;
    }

    /**
     * Pins a revision. The caller must close the pin.
     *
     * @throws EtcdException COMPACTED if physical compaction beyond the revision has started
     */
    public synchronized Pin pin(long revision) {
        if (revision < oldestRevision) throw EtcdError.COMPACTED.exception();
        Pin pin = new Pin(revision);
        pins.add(pin);
        return pin;
    }

    /** Pins the oldest revision from the given one onward that is still available. */
    public synchronized Pin pinAtLeast(long revision) {
        return pin(Math.max(revision, oldestRevision));
    }

    /** Returns the number of pins that are neither closed nor revoked. */
    public synchronized int count() {
        return pins.size();
    }

    /**
     * Lets physical compaction to a revision start, unless an earlier revision is pinned. If this
     * returns true, earlier revisions can no longer be pinned.
     */
    public synchronized boolean tryAdvance(long revision) {
        if (revision <= oldestRevision) return true;
        if (pins.stream().anyMatch(pin -> pin.revision < revision)) return false;
        oldestRevision = revision;
        return true;
    }

    /** Revokes the pins before a revision, and rejects new ones. */
    public synchronized void advance(long revision) {
        revokeIf(pin -> pin.revision < revision);
        oldestRevision = revision;
    }

    /** Revokes the pins before a revision that have not been checked since the previous call. */
    public synchronized void revokeIdle(long revision) {
        revokeIf(pin -> pin.revision < revision && !pin.used);
        pins.forEach(pin -> pin.used = false);
    }

    /** Revokes all pins. */
    public synchronized void revokeAll() {
        revokeIf(pin -> true);
    }

    private void revokeIf(Predicate<Pin> condition) {
        pins.stream().filter(condition).toList().forEach(Pin::close);
    }

    /** A pinned revision. Thread-safe. */
    public final class Pin implements AutoCloseable {
        private final long revision;
        private volatile boolean valid = true;
        private volatile boolean used = true;

        private Pin(long revision) {
            this.revision = revision;
        }

        public long revision() {
            return revision;
        }

        /** Returns whether the pin is neither revoked nor closed, and marks it as being in use. */
        public boolean isValid() {
            if (!used) used = true;
            return valid;
        }

        /** Releases the pin. Idempotent. */
        @Override
        public void close() {
            synchronized (RevisionPins.this) {
                valid = false;
                pins.remove(this);
            }
        }
    }
}
