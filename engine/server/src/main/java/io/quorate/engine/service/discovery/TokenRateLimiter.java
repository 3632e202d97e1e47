package io.quorate.engine.service.discovery;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Limits the number of tokens created per client address, using fixed one-hour windows. The number
 * of tracked addresses is bounded; the least recently used one is evicted. Thread-safe.
 */
final class TokenRateLimiter {
    private static final int MAX_TRACKED_ADDRESSES = 10_000;
    private static final long WINDOW_NANOS = Duration.ofHours(1).toNanos();

    private final int tokensPerHour;
    private final LongSupplier nanoTime;
    private final Map<String, Window> windows =
            new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1;

                @Override
                protected boolean removeEldestEntry(Map.Entry<String, Window> eldest) {
                    return size() > MAX_TRACKED_ADDRESSES;
                }
            };

    /** The tokens issued to one address in its current window. */
    private record Window(long startNanos, int count) {}

    TokenRateLimiter(int tokensPerHour, LongSupplier nanoTime) {
        this.tokensPerHour = tokensPerHour;
        this.nanoTime = nanoTime;
    }

    /** Counts one token. Returns false if the address has reached its limit. */
    synchronized boolean tryAcquire(String address) {
        long now = nanoTime.getAsLong();
        Window window = windows.get(address);
        if (window == null || now - window.startNanos >= WINDOW_NANOS) window = new Window(now, 0);
        if (window.count >= tokensPerHour) return false;
        windows.put(address, new Window(window.startNanos, window.count + 1));
        return true;
    }
}
