package io.quorate.spi.service;

import io.quorate.spi.plugin.Stable;

/** An active watch. Thread-safe. */
@Stable(since = "1.0")
public interface Watch extends AutoCloseable {
    /** Ends the watch. A batch that is being delivered may still arrive. Idempotent. */
    @Override
    void close();
}
