package io.quorate.engine.service.v3.watch;

import static io.quorate.engine.settings.FeatureSettings.WATCH_PROGRESS_NOTIFY_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;

import io.grpc.ServerCall;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.service.v3.rpc.Rpc;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.watch.Watches;

import org.jspecify.annotations.Nullable;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * The Watch service. Holds the state shared by all {@link WatchCall}s. Responses are encoded
 * without message objects; see {@link EventsField}.
 */
public final class WatchService {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.v3");

    /** etcd's allowance for gRPC overhead on top of the maximum request size. */
    private static final int GRPC_OVERHEAD_BYTES = 512 * 1024;

    private static final Duration MIN_PROGRESS_INTERVAL = Duration.ofMillis(100);

    final Responses responses;

    final SendMetrics sendMetrics;
    final long maxFragmentBytes;
    private final Watches watches;
    private final ScheduledExecutorService timer;
    private final RandomGenerator random;
    private final long progressIntervalNanos;
    private final ThreadFactory threadFactory =
            MemberScope.virtualThread().name("watch-", 0).factory();

    /** Guarded by this, as is {@link #evictionTimer}. */
    private int callCount;

    private @Nullable ScheduledFuture<?> evictionTimer;

    public WatchService(
            Watches watches,
            Configuration settings,
            Responses responses,
            MetricRegistry metrics,
            ScheduledExecutorService timer,
            RandomGenerator random) {
        this.watches = watches;
        this.responses = responses;
        this.sendMetrics = new SendMetrics(metrics);
        this.maxFragmentBytes = (long) settings.get(MAX_REQUEST_BYTES) + GRPC_OVERHEAD_BYTES;
        this.timer = timer;
        this.random = random;
        this.progressIntervalNanos =
                effectiveProgressInterval(settings.get(WATCH_PROGRESS_NOTIFY_INTERVAL)).toNanos();
    }

    private static Duration effectiveProgressInterval(Duration configuredInterval) {
        if (configuredInterval.isZero() || configuredInterval.isNegative()) {
            return Configuration.DEFAULT.get(WATCH_PROGRESS_NOTIFY_INTERVAL);
        }
        Duration min = MIN_PROGRESS_INTERVAL;
        if (configuredInterval.compareTo(min) >= 0) {
            return configuredInterval;
        }
        LOG.log(
                Level.WARNING,
                "adjusting watch progress notify interval to minimum period",
                LogFields.of("min-watch-progress-notify-interval", min.toMillis() + "ms"));
        return min;
    }

    /**
     * Returns the method of this service. Each watch is authorized and audited when it is created.
     */
    public List<Route<?, ?>> routes() {
        return List.of(
                Rpc.of(WatchGrpc.getWatchMethod())
                        .access(Access.CHECKED_BY_HANDLER)
                        .readOnly()
                        .bidiStreaming((call, _, context) -> start(call, context)));
    }

    @SuppressWarnings("unchecked") // only the marshaller depends on the type of a response
    private WatchCall start(ServerCall<WatchRequest, ?> call, RequestContext context) {
        return new WatchCall(
                this, watches, (ServerCall<WatchRequest, StreamedResponse>) call, context);
    }

    /**
     * Starts the timer that frees the memory of stalled calls, which runs while there are calls.
     */
    synchronized void onCallStarted() {
        if (callCount++ == 0) {
            evictionTimer =
                    timer.scheduleWithFixedDelay(
                            Watchdog.current()
                                    .periodic("watch-eviction", watches::evictPeriodically),
                            1,
                            1,
                            TimeUnit.SECONDS);
        }
    }

    synchronized void onCallFinished() {
        if (--callCount == 0) {
            Objects.requireNonNull(evictionTimer).cancel(false);
        }
    }

    /** Returns the executor for sending. A thread exists only while there is something to send. */
    Executor sendExecutor() {
        return task -> threadFactory.newThread(task).start();
    }

    /**
     * Schedules a task at the progress interval plus up to 10% jitter, so that watches created
     * together do not report together.
     */
    ScheduledFuture<?> scheduleProgressTicks(Runnable tick) {
        long nanos = progressIntervalNanos + random.nextLong(progressIntervalNanos / 10);
        return timer.scheduleWithFixedDelay(tick, nanos, nanos, TimeUnit.NANOSECONDS);
    }

    /** Schedules a task that does not block. */
    ScheduledFuture<?> schedule(Runnable task, Duration delay) {
        return timer.schedule(task, TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS);
    }

    /** Latency histograms of the watch send loop. */
    static final class SendMetrics {
        private static final double[] BUCKETS = Histogram.exponentialBuckets(0.001, 2, 14);

        final Histogram eventsLatency;
        final Histogram perEventLatency;
        final Histogram controlLatency;
        final Histogram progressLatency;

        SendMetrics(MetricRegistry metrics) {
            eventsLatency =
                    histogram(
                            metrics,
                            "watch_stream_duration_seconds",
                            "The total duration in seconds of running through the send loop watch"
                                    + " stream response all events.");
            perEventLatency =
                    histogram(
                            metrics,
                            "watch_stream_duration_per_event_seconds",
                            "The average duration in seconds of running through the send loop"
                                    + " watch stream response, per event.");
            controlLatency =
                    histogram(
                            metrics,
                            "control_stream_duration_seconds",
                            "The total duration in seconds of running through the send loop"
                                    + " control stream response.");
            progressLatency =
                    histogram(
                            metrics,
                            "progress_duration_seconds",
                            "The total duration in seconds of running through the progress loop"
                                    + " control stream response.");
        }

        private static Histogram histogram(MetricRegistry metrics, String name, String help) {
            return metrics.histogram(
                    "etcd_debugging_server_watch_send_loop_" + name, help, BUCKETS);
        }
    }
}
