package io.quorate.engine.node.metrics;

import static io.quorate.engine.settings.FeatureSettings.WARNING_APPLY_DURATION;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.LogLimiter;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.command.Command;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Counts and logs the requests that exceed {@code --warning-apply-duration}. As in etcd, these
 * include reads. The rate of the log entries is limited. Thread-safe.
 */
public final class SlowApplyLog {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final long thresholdNanos;
    private final RequestFormatter formatter;
    private final Counter slowApplies;
    private final LogLimiter limiter = LogLimiter.forWarningsUnderLoad();

    public SlowApplyLog(Configuration settings, MetricRegistry metrics) {
        thresholdNanos = settings.get(WARNING_APPLY_DURATION).toNanos();
        formatter = new RequestFormatter(settings);
        slowApplies =
                metrics.counter(
                        "etcd_server_slow_apply_total",
                        "The total number of slow apply requests"
                                + " (likely overloaded from slow disk).");
    }

    /** Returns whether a request of this duration must be reported. */
    public boolean isSlow(long nanos) {
        return nanos > thresholdNanos;
    }

    /**
     * Reports a slow command of the Raft log.
     *
     * @param name logged in place of a command that has no keys, and may have credentials
     */
    public void reportCommand(Command command, String name, long nanos) {
        report(
                nanos,
                "",
                () -> command instanceof Command.Op op ? formatter.formatWithName(op) : name,
                "",
                null);
    }

    /**
     * Reports a slow range or read-only transaction.
     *
     * @param response a summary of the response, or empty if there is none
     * @param error why the read failed, or null
     */
    public void reportRead(Command.Op read, String response, @Nullable String error, long nanos) {
        String prefix = read instanceof Command.Txn ? "read-only txn " : "read-only range ";
        report(nanos, prefix, () -> formatter.format(read), response, error);
    }

    private void report(
            long nanos,
            String prefix,
            Supplier<String> request,
            String response,
            @Nullable String error) {
        slowApplies.increment();
        OptionalLong suppressed = limiter.tryAcquire(System.nanoTime());
        if (suppressed.isEmpty()) return;
        var fields =
                LogFields.of(
                        "took",
                        Duration.ofNanos(nanos),
                        "expected-duration",
                        Duration.ofNanos(thresholdNanos),
                        "prefix",
                        prefix,
                        "request",
                        request.get(),
                        "response",
                        response);
        if (error != null) fields.put("error", error);
        if (suppressed.getAsLong() > 0) fields.put("suppressed-warnings", suppressed.getAsLong());
        LOG.log(WARNING, "apply request took too long", fields);
    }
}
