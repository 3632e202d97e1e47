package io.quorate.proxy.watch;

import com.google.protobuf.ByteString;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A watch on a member and the client watches that it serves. Guarded by {@link WatchCoalescer}. */
final class UpstreamWatch {
    final CoalescingKey key;

    /** Completes when no create request for this watch is queued or unacknowledged. */
    CompletableFuture<Void> creation = CompletableFuture.allOf();

    final Set<ClientWatch> watchers = new LinkedHashSet<>();

    /** The upstream stream that carries this watch. */
    @SuppressWarnings("NullAway.Init") // Set when the watch is added to a stream.
    UpstreamWatchStream stream;

    /** The watch ID assigned by the member; valid while the watch is established. */
    long id;

    /** Whether the member has created the watch on the current connection. */
    boolean established;

    /** Whether the member ends the watch with its caller's session, so that it cannot be shared. */
    boolean sessionBound;

    /** Identifies the user whose access the member enforces on the watch; empty if none. */
    ByteString user = ByteString.EMPTY;

    /** Watches can be merged only if they are equal in this. */
    record SharingKey(CoalescingKey key, ByteString user) {}

    /**
     * All events before this revision have been received. Before the first creation, it is the
     * client's start revision, or 0 for "now".
     */
    long nextRevision;

    UpstreamWatch(CoalescingKey key, long nextRevision) {
        this.key = key;
        this.nextRevision = nextRevision;
    }

    SharingKey sharingKey() {
        return new SharingKey(key, user);
    }

    void add(ClientWatch watcher) {
        watchers.add(watcher);
        watcher.upstreamWatch = this;
    }

    /** Detaches a client watch and records its resume revision. */
    void remove(ClientWatch watcher) {
        watchers.remove(watcher);
        watcher.nextRevision = watcher.resumeRevision();
        watcher.upstreamWatch = null;
    }
}
