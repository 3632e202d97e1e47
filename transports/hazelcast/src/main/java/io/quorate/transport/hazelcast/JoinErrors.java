package io.quorate.transport.hazelcast;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.HazelcastInstanceAware;
import com.hazelcast.core.LifecycleEvent;
import com.hazelcast.core.LifecycleListener;
import com.hazelcast.logging.LogEvent;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.logging.Level;

/**
 * Keeps the first distinct errors that a Hazelcast instance logs. If a cluster rejects the
 * instance, only its log has the reason. Thread-safe.
 *
 * <p>It is a lifecycle listener only because Hazelcast passes the instance to its listeners before
 * it joins.
 */
final class JoinErrors implements LifecycleListener, HazelcastInstanceAware {
    private static final int MAX_MESSAGES = 2;

    private final Set<String> messages = new CopyOnWriteArraySet<>();

    @Override
    public void setHazelcastInstance(HazelcastInstance hazelcast) {
        hazelcast.getLoggingService().addLogListener(Level.SEVERE, this::add);
    }

    private synchronized void add(LogEvent event) {
        if (messages.size() >= MAX_MESSAGES) return;
        messages.add(String.valueOf(event.getLogRecord().getMessage()));
    }

    @Override
    public void stateChanged(LifecycleEvent event) {}

    /** Returns the errors, if there were any. */
    Optional<String> text() {
        return messages.isEmpty() ? Optional.empty() : Optional.of(String.join(" ", messages));
    }
}
