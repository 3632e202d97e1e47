package io.quorate.engine.service.policy;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditRecord;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Takes the records of calls from their threads, which never wait for it, and tells them to the
 * listeners. Any thread.
 */
public final class AuditTrail implements AutoCloseable {
    private final boolean auditAll;
    private final List<AuditDispatcher> dispatchers = new ArrayList<>();

    /**
     * @param auditAll whether every call is wanted; else those that change something, and the
     *     refused
     * @param listeners by names for the log; they are closed with the trail
     */
    public AuditTrail(
            boolean auditAll, Map<String, AuditListener> listeners, MetricRegistry metrics) {
        this.auditAll = auditAll;
        listeners.forEach(
                (name, listener) -> dispatchers.add(new AuditDispatcher(name, listener, metrics)));
    }

    /**
     * Whether a call is to be told.
     *
     * @param isWrite whether it changes something, or would if it were done
     * @param denied whether its client was not known, or has no right to it
     */
    public boolean shouldAudit(boolean isWrite, boolean denied) {
        return auditAll || isWrite || denied;
    }

    /** A call has ended that {@linkplain #shouldAudit is wanted}. */
    public void add(AuditRecord record) {
        for (AuditDispatcher dispatcher : dispatchers) dispatcher.add(record);
    }

    /** Tells what waits, and closes the listeners; each may take five seconds. */
    @Override
    public void close() {
        for (AuditDispatcher dispatcher : dispatchers) dispatcher.close();
    }
}
