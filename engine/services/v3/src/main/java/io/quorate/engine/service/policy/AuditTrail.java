package io.quorate.engine.service.policy;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditRecord;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Passes audit records from request threads to the listeners without blocking the requests.
 * Thread-safe.
 */
public final class AuditTrail implements AutoCloseable {
    private final boolean auditAll;
    private final List<AuditDispatcher> dispatchers = new ArrayList<>();

    /**
     * Starts one dispatcher thread per listener.
     *
     * @param auditAll whether to audit all requests, rather than only writes and denied requests
     * @param listeners the listeners, by the name used in logs and metrics; closed by {@link
     *     #close}
     * @param maxBytes the heap that the undelivered records of one listener may retain
     */
    public AuditTrail(
            boolean auditAll,
            Map<String, AuditListener> listeners,
            long maxBytes,
            MetricRegistry metrics) {
        this.auditAll = auditAll;
        listeners.forEach((name, listener) ->
                dispatchers.add(new AuditDispatcher(name, listener, maxBytes, metrics)));
    }

    /**
     * Returns whether a request must be audited.
     *
     * @param isWrite whether the request modifies state, or would have if it had succeeded
     * @param denied whether authentication or authorization failed
     */
    public boolean shouldAudit(boolean isWrite, boolean denied) {
        return auditAll || isWrite || denied;
    }

    /**
     * Enqueues the record of a completed request for which {@link #shouldAudit} returned true.
     * Never blocks.
     */
    public void add(AuditRecord record) {
        for (AuditDispatcher dispatcher : dispatchers) dispatcher.add(record);
    }

    /**
     * Delivers the queued records and closes the listeners. For each listener, waits up to five
     * seconds for queue space and up to five seconds for delivery.
     */
    @Override
    public void close() {
        for (AuditDispatcher dispatcher : dispatchers) dispatcher.close();
    }
}
