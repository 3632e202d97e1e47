package io.quorate.proxy.watch;

import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.proxy.upstream.CallerMetadata;

/**
 * What watches must have in common to share one at a member: keys, filters, previous values and
 * fragments, and whether they insist on a leader.
 *
 * @param template without what each watch has for itself
 */
record CoalescingKey(WatchCreateRequest template, boolean leaderRequired) {
    static CoalescingKey of(WatchCreateRequest request, CallerMetadata caller) {
        return new CoalescingKey(
                request.toBuilder()
                        .clearStartRevision()
                        .clearWatchId()
                        .clearProgressNotify()
                        .build(),
                caller.leaderRequired());
    }

    /**
     * For a member. Progress is asked for on behalf of all watches, those that come later too.
     *
     * @param startRevision first revision wanted; 0 for the one after the current
     */
    WatchCreateRequest toRequest(long startRevision) {
        return template.toBuilder().setStartRevision(startRevision).setProgressNotify(true).build();
    }
}
