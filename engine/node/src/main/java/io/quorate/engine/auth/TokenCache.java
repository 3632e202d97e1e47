package io.quorate.engine.auth;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;

/** A map from tokens to values that evicts the least recently used entries. Thread-safe. */
final class TokenCache<V> {
    /** The heap that an entry retains, apart from its value and the text of its token. */
    private static final int ENTRY_BYTES = 128;

    private record Entry<V>(V value, long bytes) {}

    private final LinkedHashMap<String, Entry<V>> entries = new LinkedHashMap<>(16, 0.75f, true);
    private final long maxBytes;
    private long retainedBytes;

    TokenCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    synchronized @Nullable V get(String token) {
        Entry<V> entry = entries.get(token);
        return entry == null ? null : entry.value;
    }

    /** Adds or replaces an entry whose value retains {@code valueBytes} of heap. */
    synchronized void put(String token, V value, long valueBytes) {
        var entry = new Entry<>(value, ENTRY_BYTES + 2L * token.length() + valueBytes);
        Entry<V> previous = entries.put(token, entry);
        retainedBytes += entry.bytes - (previous == null ? 0 : previous.bytes);
        while (retainedBytes > maxBytes) retainedBytes -= entries.pollFirstEntry().getValue().bytes;
    }

    synchronized void remove(String token) {
        Entry<V> entry = entries.remove(token);
        if (entry != null) retainedBytes -= entry.bytes;
    }
}
