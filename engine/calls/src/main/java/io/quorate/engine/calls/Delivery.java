package io.quorate.engine.calls;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.text.LogFields;
import io.quorate.engine.metrics.Counter;
import io.quorate.engine.metrics.MetricRegistry;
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

/** Brings the records of calls to one listener, in a thread of its own. */
final class Delivery implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.calls");

    static final int WAITING_MAX = 65_536;
    static final long WAITING_CHARS_MAX = 16 << 20;
    static final int BATCH_MAX = 1_000;
    private static final long CLOSE_MILLIS = 5_000;

    /** Behind the last record. */
    private static final AuditRecord END =
            new AuditRecord(Instant.EPOCH, "", "", "", "", List.of(), 0, 0, "", "");

    private final String name;
    private final AuditListener listener;
    private final BlockingQueue<AuditRecord> waiting = new LinkedBlockingQueue<>(WAITING_MAX);
    private final AtomicLong waitingChars = new AtomicLong();
    private final AtomicLong leftOut = new AtomicLong();
    private final Counter leftOutEver;
    private final Thread thread;

    /** Of the last batch; touched by the thread alone. */
    private boolean failed;

    Delivery(String name, AuditListener listener, MetricRegistry metrics) {
        this.name = name;
        this.listener = listener;
        this.leftOutEver =
                metrics.counter(
                        "quorate_audit_left_out_total",
                        "The total number of calls that an audit listener was not told of.",
                        "listener",
                        name);
        this.thread = Thread.ofPlatform().daemon().name("audit-" + name).start(this::run);
    }

    /** Never waits. */
    void add(AuditRecord call) {
        long chars = chars(call);
        if (waitingChars.addAndGet(chars) <= WAITING_CHARS_MAX && waiting.offer(call)) return;
        waitingChars.addAndGet(-chars);
        leaveOut(1);
    }

    /** The length of those texts that a client can make long. */
    private static long chars(AuditRecord call) {
        long chars = call.method().length() + call.error().length();
        for (AuditRecord.Target target : call.targets()) {
            chars += target.name().length() + target.rangeEnd().length();
        }
        return chars;
    }

    private void leaveOut(long calls) {
        leftOut.addAndGet(calls);
        leftOutEver.add(calls);
    }

    private void run() {
        try {
            boolean ended = false;
            while (!ended) {
                List<AuditRecord> batch = new ArrayList<>();
                batch.add(waiting.take());
                waiting.drainTo(batch, BATCH_MAX - 1);
                // Calls that are cut by the stop may end behind it.
                ended = batch.removeIf(call -> call == END);
                waitingChars.addAndGet(-batch.stream().mapToLong(Delivery::chars).sum());
                if (!batch.isEmpty()) tell(batch);
            }
            listener.close();
        } catch (Throwable e) {
            LOG.log(
                    WARNING,
                    "an audit listener did not close well",
                    LogFields.of("listener", name, "error", e.toString()));
        }
    }

    /** Whatever a listener throws is its own affair: the next batch may fare better. */
    private void tell(List<AuditRecord> batch) {
        long before = leftOut.getAndSet(0);
        try {
            listener.record(batch, before);
            failed = false;
        } catch (Throwable e) {
            leftOut.addAndGet(before);
            leaveOut(batch.size());
            if (!failed) {
                LOG.log(
                        WARNING,
                        "calls are missing in the audit log",
                        LogFields.of("listener", name, "error", e.toString()));
            }
            failed = true;
        }
    }

    @Override
    public void close() {
        try {
            boolean told =
                    waiting.offer(END, CLOSE_MILLIS, TimeUnit.MILLISECONDS)
                            && thread.join(Duration.ofMillis(CLOSE_MILLIS));
            if (told) return;
            LOG.log(
                    WARNING,
                    "an audit listener is too slow; it was not told all",
                    LogFields.of("listener", name, "calls", waiting.size()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
