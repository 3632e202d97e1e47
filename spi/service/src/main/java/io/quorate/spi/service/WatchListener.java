package io.quorate.spi.service;

import io.quorate.spi.plugin.Stable;

import java.util.List;

/**
 * Receives the changes of a watch. The methods of one listener are invoked serially, but possibly
 * before {@link Store#watch} returns. If one throws or hangs, the call fails.
 */
@Stable(since = "1.0")
public interface WatchListener {
    /**
     * Handles changes, in revision order. The next batch is delivered once this method has returned
     * and the client has read the call's pending responses. A large revision spans several batches.
     */
    void onEvents(List<WatchEvent> events);

    /**
     * Handles the failure that ends the watch. Not invoked after it was closed or its call has
     * ended.
     */
    void onError(StoreException error);
}
