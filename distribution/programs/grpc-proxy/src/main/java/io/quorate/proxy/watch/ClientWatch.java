package io.quorate.proxy.watch;

import org.jspecify.annotations.Nullable;

/** One watch of a client. Guarded by {@link WatchCoalescer}. */
final class ClientWatch {
    final ClientWatchStream stream;
    final CoalescingKey key;

    /** Whether the client requested periodic progress notifications. */
    final boolean progressNotify;

    /** The ID within the client's stream, chosen by the client or assigned on creation. */
    long id;

    /**
     * Events before this revision were already sent or precede the start revision. This field is
     * not updated while the watch is attached to an upstream watch; {@link
     * UpstreamWatch#nextRevision} advances instead.
     */
    long nextRevision;

    /** The upstream watch that supplies the events, or null while the client is lagging. */
    @Nullable UpstreamWatch upstreamWatch;

    /** The bytes that {@link WatchMemory} has charged for this watch. */
    long chargedBytes;

    ClientWatch(ClientWatchStream stream, CoalescingKey key, boolean progressNotify, long id) {
        this.stream = stream;
        this.key = key;
        this.progressNotify = progressNotify;
        this.id = id;
    }

    /** Returns the first revision whose events may not all have been sent. */
    long resumeRevision() {
        return upstreamWatch == null
                ? nextRevision
                : Math.max(nextRevision, upstreamWatch.nextRevision);
    }
}
