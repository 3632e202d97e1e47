package io.quorate.spi.service;

import io.quorate.spi.plugin.Stable;

/**
 * A key and its value.
 *
 * @param value owned by the receiver; {@code equals} compares it by identity
 * @param modRevision the revision of the last change to the key
 * @param lease the key's lease, or {@link Store#NO_LEASE}
 */
@Stable(since = "1.0")
public record KeyValue(String key, byte[] value, long modRevision, long lease) {}
