package io.quorate.api.http.memory;

import java.time.Duration;

/**
 * Detects a transfer that makes no progress, or only token progress. It counts checks instead of
 * reading a clock, so a pause of the server is not blamed on the client. Not thread-safe.
 */
public final class StallDetector {
    /** The interval at which the owner calls {@link #check}. */
    public static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final int MAX_CHECKS_WHEN_CONTENDED = 5;
    private static final int MAX_CHECKS = 300;
    private static final int MIN_PROGRESS_BYTES = 16 << 10;

    /** A client must transfer at least the memory that it holds divided by this value. */
    private static final int HELD_BYTES_DIVISOR = 16;

    private long bytesAtLastProgress;
    private int checksWithoutProgress;

    /**
     * Returns whether the transfer has been stalled for 5 s if memory is contended, or otherwise
     * for 5 min.
     *
     * @param heldBytes the memory that is held until the client proceeds; 0 if the server is not
     *     waiting for the client
     * @param transferredBytes the total that has been transferred; never decreases
     */
    public boolean check(long heldBytes, long transferredBytes, boolean contended) {
        long requiredBytes = minProgressBytes(heldBytes);
        if (heldBytes == 0 || transferredBytes - bytesAtLastProgress >= requiredBytes) {
            bytesAtLastProgress = transferredBytes;
            checksWithoutProgress = 0;
            return false;
        }
        return ++checksWithoutProgress >= (contended ? MAX_CHECKS_WHEN_CONTENDED : MAX_CHECKS);
    }

    /** Returns the bytes that count as progress of a transfer that holds the given memory. */
    static long minProgressBytes(long heldBytes) {
        return Math.max(MIN_PROGRESS_BYTES, heldBytes / HELD_BYTES_DIVISOR);
    }
}
