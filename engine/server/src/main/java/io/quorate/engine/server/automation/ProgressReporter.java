package io.quorate.engine.server.automation;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.automation.Activity;
import io.quorate.engine.node.automation.Activity.Progress;

import java.time.Duration;

/**
 * Publishes the progress of automatic membership in the log and in metrics. One thread reports, and
 * any may read.
 */
public final class ProgressReporter {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /** A wait that lasts this long is logged again, as a warning. */
    private static final Duration REMINDER_INTERVAL = Duration.ofSeconds(15);

    /** A step of a change is a warning only after this time. A ConfigMap can take two minutes. */
    private static final Duration CHANGE_WARNING_DELAY = Duration.ofMinutes(3);

    private volatile Progress current = Activity.STARTING.because("reading the configuration");
    private volatile int desiredSize;
    private long loggedAtNanos;
    private long changedAtNanos;

    /** Returns the latest report. */
    public Progress current() {
        return current;
    }

    /** Records the desired size; 0 if it is unknown. */
    public void setDesiredSize(int size) {
        desiredSize = size;
    }

    /** Records progress, and logs it if it is new or overdue. */
    public void report(Progress progress) {
        long now = System.nanoTime();
        boolean repeated = progress.equals(current);
        boolean overdue =
                progress.activity() != Activity.STABLE
                        && now - loggedAtNanos >= REMINDER_INTERVAL.toNanos();
        if (repeated && !overdue) return;
        current = progress;
        loggedAtNanos = now;
        if (!repeated) changedAtNanos = now;
        // Every election passes through this state, and the advice is only for a lasting one.
        if (!repeated && progress.activity() == Activity.WAITING_FOR_QUORUM) return;
        LOG.log(
                isWarning(progress.activity(), Duration.ofNanos(now - changedAtNanos))
                        ? WARNING
                        : INFO,
                "automatic membership: " + progress.description(),
                LogFields.of("activity", progress.activity().label()));
    }

    private static boolean isWarning(Activity activity, Duration age) {
        return switch (activity) {
            case STABLE -> false;
            case WAITING_FOR_BACKUP -> true;
            case STARTING, RESTORING, ADDING_MEMBER, REMOVING_MEMBER, MOVING_MEMBER ->
                    age.compareTo(CHANGE_WARNING_DELAY) >= 0;
            case WAITING_FOR_CONFIGURATION,
                    WAITING_FOR_PEERS,
                    WAITING_FOR_ADMISSION,
                    WAITING_FOR_QUORUM,
                    NOT_DESIRED ->
                    age.compareTo(REMINDER_INTERVAL) >= 0;
        };
    }

    /** Adds the gauges to a registry. */
    public void register(MetricRegistry metrics) {
        for (Activity activity : Activity.values()) {
            metrics.gauge(
                    "quorate_membership_activity",
                    "What automatic membership is doing or waiting for. 1 for the current activity,"
                            + " 0 for the others.",
                    () -> current.activity() == activity ? 1 : 0,
                    "activity",
                    activity.label());
        }
        metrics.gauge(
                "quorate_membership_desired_size",
                "The desired number of voting members, or 0 if it cannot be read.",
                () -> desiredSize);
    }
}
