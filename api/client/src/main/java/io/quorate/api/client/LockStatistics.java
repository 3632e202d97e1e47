package io.quorate.api.client;

import java.time.Duration;

/**
 * Statistics of one client's {@link FencedLock}s and sessions. The totals count from the creation
 * of the client.
 *
 * @param held the locks and leaderships that are held now
 * @param waiting the calls of {@code lock} and {@code tryLock} that are in progress
 * @param waits the total of those calls that have ended, with or without the lock
 * @param waitTime the total duration of the calls that have ended
 * @param lostLocks the total of locks and leaderships that were lost while they were held
 * @param lostSessions the total of {@linkplain SessionLoss lost sessions}
 */
public record LockStatistics(
        long held,
        long waiting,
        long waits,
        Duration waitTime,
        long lostLocks,
        long lostSessions) {}
