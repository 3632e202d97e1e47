package io.quorate.spi.audit;

import io.quorate.spi.plugin.Stable;

import java.util.List;

/**
 * Is told which calls clients make. Laws:
 *
 * <ul>
 *   <li>One thread calls all methods, one after another. It is the listener's own: no client, no
 *       other listener and no part of the member waits for it, so it may block.
 *   <li>A listener that is slow finds more calls in its next batch. When 65,536 wait, or 16 MiB of
 *       their texts, further ones are left out and counted.
 *   <li>When {@link #record} throws, its calls count as left out, and the next ones come as if
 *       nothing had been. The member logs the first failure of a row.
 *   <li>A call is told once it has ended, be it done or refused; the order is about that of the
 *       ends. What is not told yet when the process is killed is lost.
 * </ul>
 */
@Stable(since = "1.0")
public interface AuditListener extends AutoCloseable {
    /**
     * Some calls have ended.
     *
     * @param records 1 to 1,000; the listener may keep the list
     * @param droppedCount how many others were left out since the last batch that was taken
     * @throws Exception when they cannot be passed on
     */
    void record(List<AuditRecord> records, long droppedCount) throws Exception;

    /** The member stops, and has told all; it waits for five seconds at most. */
    @Override
    void close();
}
