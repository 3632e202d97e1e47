package io.quorate.proxy.watch;

/** A watch of a client. Its fields are guarded by {@link WatchCoalescer}. */
final class ClientWatch {
    final ClientWatchStream stream;
    final CoalescingKey key;

    /** Whether the client wants to hear from time to time how far a quiet watch is (WA-24). */
    final boolean progressNotify;

    /** Within its call; chosen by the client, or when the watch is created. */
    long id;

    /**
     * Events before this revision are not for it: it has seen them, or never wanted them. What it
     * sees after joining a feed moves the feed's {@link UpstreamWatch#nextRevision} alone.
     */
    long nextRevision;

    /** Where its events come from; null while it waits for its client to read. */
    UpstreamWatch upstream;

    ClientWatch(ClientWatchStream stream, CoalescingKey key, boolean progressNotify, long id) {
        this.stream = stream;
        this.key = key;
        this.progressNotify = progressNotify;
        this.id = id;
    }

    /** The first revision of which it may not have seen everything. */
    long resumeRevision() {
        return upstream == null ? nextRevision : Math.max(nextRevision, upstream.nextRevision);
    }
}
