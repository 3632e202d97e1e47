package io.quorate.spi.service;

import io.quorate.spi.plugin.Stable;

import java.util.List;

/**
 * A result of {@link Store#list}.
 *
 * @param revision the revision at which the page was read. To follow the keys, watch from the first
 *     page's revision plus 1
 * @param more whether further keys follow
 */
@Stable(since = "1.0")
public record Page(List<KeyValue> entries, long revision, boolean more) {
    public Page {
        entries = List.copyOf(entries);
    }
}
