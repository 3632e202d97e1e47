package io.quorate.spi.service;

import io.quorate.spi.plugin.Stable;

/**
 * A change to a key.
 *
 * @param entry the key after the change. For a deletion, it has no value and the revision of the
 *     deletion
 */
@Stable(since = "1.0")
public record WatchEvent(boolean deleted, KeyValue entry) {}
