package io.quorate.proxy.watch;

import com.google.protobuf.UnknownFieldSet;

import io.quorate.api.common.WatchExtensions;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.proxy.upstream.CallerMetadata;

/**
 * What client watches must have in common to share an upstream watch: the key range, filters,
 * {@code prev_kv}, fragmentation and the leader requirement.
 *
 * @param template the create request without its per-watch and unknown fields
 */
record CoalescingKey(WatchCreateRequest template, boolean leaderRequired) {
    static CoalescingKey of(WatchCreateRequest request, CallerMetadata caller) {
        return new CoalescingKey(
                request.toBuilder()
                        .clearStartRevision()
                        .clearWatchId()
                        .clearProgressNotify()
                        .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                        .build(),
                caller.leaderRequired());
    }

    /**
     * Returns the upstream create request. It always enables progress notifications, because a
     * watch that joins later may want them. It never enables fragments: the proxy needs the whole
     * response, and reserves memory for its declared size.
     *
     * @param startRevision the first revision to watch, or 0 for the one after the current revision
     */
    WatchCreateRequest toRequest(long startRevision) {
        return template.toBuilder()
                .setStartRevision(startRevision)
                .setProgressNotify(true)
                .clearFragment()
                .setUnknownFields(
                        UnknownFieldSet.newBuilder()
                                .mergeVarintField(WatchExtensions.KEEP_STREAM_FIELD, 1)
                                .build())
                .build();
    }
}
