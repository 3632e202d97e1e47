package io.quorate.api.client;

import java.util.List;

/**
 * All changes of one revision in a cache. A listener that has applied them has exactly the keys
 * that the store had at that revision. Immutable.
 *
 * <p>An update covers several revisions if it is the listener's first, if the cache has loaded its
 * keys again, or if the listener has fallen behind by more than the size limit. It can then be
 * empty.
 *
 * @param revision the revision of the store after these changes
 * @param changes at most one for each key
 * @param <C> the type of a change
 */
public record CacheUpdate<C>(long revision, List<C> changes) {
    /** Copies the changes. */
    public CacheUpdate {
        changes = List.copyOf(changes);
    }
}
