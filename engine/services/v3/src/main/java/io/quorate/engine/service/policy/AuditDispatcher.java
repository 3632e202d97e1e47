package io.quorate.engine.service.policy;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditRecord;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Delivers audit records to one listener in batches, on a dedicated thread. The queue is bounded;
 * overflowing records are dropped and counted.
 */
final class AuditDispatcher implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.policy");

    static final int MAX_QUEUED_RECORDS = 65_536;
    static final long MAX_QUEUED_BYTES = 64 << 20;
    static final int MAX_BATCH_SIZE = 1_000;
    private static final long CLOSE_TIMEOUT_MILLIS = 5_000;

    // The heap that these objects retain, apart from the text that a client controls.
    private static final int RECORD_BYTES = 320;
    private static final int TARGET_BYTES = 112;

    /** Sentinel that ends the dispatcher thread. */
    private static final AuditRecord SHUTDOWN_SENTINEL =
            new AuditRecord(Instant.EPOCH, "", "", "", "", List.of(), 0, 0, "", "");

    private final String name;
    private final AuditListener listener;
    private final long maxBytes;
    private final BlockingQueue<AuditRecord> queue = new LinkedBlockingQueue<>(MAX_QUEUED_RECORDS);
    private final AtomicLong queuedBytes = new AtomicLong();
    private final AtomicLong unreportedDropCount = new AtomicLong();
    private final Counter droppedCounter;
    private final Thread thread;

    /** Confined to the dispatcher thread. */
    private boolean lastBatchFailed;

    AuditDispatcher(String name, AuditListener listener, long maxBytes, MetricRegistry metrics) {
        this.maxBytes = Math.min(maxBytes, MAX_QUEUED_BYTES);
        this.name = name;
        this.listener = listener;
        this.droppedCounter =
                metrics.counter(
                        "quorate_audit_dropped_records_total",
                        "The total number of audit records that were not delivered to a listener.",
                        "listener",
                        name);
        this.thread = MemberScope.startEssential("audit-" + name, this::runDeliveryLoop);
    }

    /** Enqueues a record, or drops it if the queue is full. Never blocks. */
    void add(AuditRecord record) {
        long bytes = sizeInBytes(record);
        if (queuedBytes.addAndGet(bytes) <= maxBytes && queue.offer(record)) return;
        queuedBytes.addAndGet(-bytes);
        recordDropped(1);
    }

    /** Returns an estimate of the heap that a record retains. */
    static long sizeInBytes(AuditRecord record) {
        long chars = record.user().length() + record.method().length() + record.error().length();
        for (AuditRecord.Target target : record.targets()) {
            chars += target.name().length() + target.rangeEnd().length();
        }
        return RECORD_BYTES + (long) TARGET_BYTES * record.targets().size() + 2 * chars;
    }

    private void recordDropped(long count) {
        unreportedDropCount.addAndGet(count);
        droppedCounter.add(count);
    }

    private void runDeliveryLoop() {
        boolean ended = false;
        while (!ended) {
            List<AuditRecord> batch = new ArrayList<>();
            try {
                batch.add(queue.take());
            } catch (InterruptedException e) {
                continue; // a listener has left the interrupt status set
            }
            queue.drainTo(batch, MAX_BATCH_SIZE - 1);
            // Requests aborted by the shutdown may be enqueued after the sentinel.
            ended = batch.removeIf(record -> record == SHUTDOWN_SENTINEL);
            long bytes = batch.stream().mapToLong(AuditDispatcher::sizeInBytes).sum();
            if (!batch.isEmpty()) deliver(batch);
            queuedBytes.addAndGet(-bytes);
        }
        try {
            listener.close();
        } catch (Throwable e) {
            LOG.log(
                    WARNING,
                    "failed to close audit listener",
                    LogFields.of("listener", name, "error", e.toString()));
        }
    }

    /**
     * Delivers a batch. If the listener throws, the batch counts as dropped and delivery continues
     * with the next.
     */
    private void deliver(List<AuditRecord> batch) {
        long droppedBefore = unreportedDropCount.getAndSet(0);
        try {
            listener.record(batch, droppedBefore);
            lastBatchFailed = false;
        } catch (Throwable e) {
            unreportedDropCount.addAndGet(droppedBefore);
            recordDropped(batch.size());
            if (!lastBatchFailed) {
                LOG.log(
                        WARNING,
                        "audit listener failed; dropping audit records",
                        LogFields.of("listener", name, "error", e.toString()));
            }
            lastBatchFailed = true;
        }
    }

    @Override
    public void close() {
        try {
            boolean drained =
                    queue.offer(SHUTDOWN_SENTINEL, CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                            && thread.join(Duration.ofMillis(CLOSE_TIMEOUT_MILLIS));
            if (drained) return;
            LOG.log(
                    WARNING,
                    "timed out waiting for audit listener; queued audit records were not delivered",
                    LogFields.of("listener", name, "records", queue.size()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
