package io.quorate.proxy.watch;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A watch at a member, and the clients' watches that it serves. Its fields are guarded by {@link
 * WatchCoalescer}.
 */
final class UpstreamWatch {
    final CoalescingKey range;
    final Set<ClientWatch> watchers = new LinkedHashSet<>();

    /** The stream that it is on. */
    UpstreamWatchStream stream;

    /** The member's name for it; valid while it is live. */
    long id;

    /** Whether the member has created it, on the connection that there is now. */
    boolean established;

    /**
     * All events before this revision have come. Before the first creation the start that the
     * client wants, 0 for "now".
     */
    long nextRevision;

    /** The first parts of an answer whose last one has not come yet (WA-21). */
    final List<UpstreamWatchResponse> fragments = new ArrayList<>();

    UpstreamWatch(CoalescingKey range, long nextRevision) {
        this.range = range;
        this.nextRevision = nextRevision;
    }

    void add(ClientWatch watcher) {
        watchers.add(watcher);
        watcher.upstream = this;
    }

    /** Takes a watch out, which remembers how far it is. */
    void remove(ClientWatch watcher) {
        watchers.remove(watcher);
        watcher.nextRevision = watcher.resumeRevision();
        watcher.upstream = null;
    }
}
