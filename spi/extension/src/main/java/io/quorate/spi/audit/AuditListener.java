package io.quorate.spi.audit;

import io.quorate.spi.plugin.Stable;

import java.util.List;

/**
 * Receives audit records of client requests.
 *
 * <p>Contract:
 *
 * <ul>
 *   <li>All methods are called sequentially by one thread that is dedicated to this listener. No
 *       client, other listener or server component waits for that thread, so the methods may block.
 *   <li>A slow listener receives larger batches. Once 65,536 records are queued, or they use 1/64
 *       of the heap (at most 64 MiB), further records are dropped and counted.
 *   <li>If {@link #record} throws, that batch counts as dropped and delivery continues with the
 *       next one. The member logs the first of a series of consecutive failures.
 *   <li>A request is recorded after it completes, whether it succeeded or was rejected, in
 *       approximate order of completion. Queued records are lost if the process is killed.
 * </ul>
 */
@Stable(since = "1.0")
public interface AuditListener extends AutoCloseable {
    /**
     * Processes a batch of completed requests.
     *
     * @param records 1 to 1,000 records; the listener may retain the list
     * @param droppedCount the number of records dropped since the last batch that was processed
     *     successfully
     * @throws Exception if the records cannot be stored or forwarded
     */
    void record(List<AuditRecord> records, long droppedCount) throws Exception;

    /**
     * Releases the listener's resources. Called at shutdown, after the last batch. The member waits
     * at most five seconds.
     */
    @Override
    void close();
}
