package io.quorate.engine.node.admission;

import io.quorate.api.common.PluginInvoker;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.AdmissionRequest;
import io.quorate.spi.admission.Verdict;

import java.time.Duration;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;

/** Asks the admission plugins in order, until one of them does not accept. Thread-safe. */
public final class AdmissionChain implements AutoCloseable {
    private static final String KIND = "admission";
    private static final int MAX_CONCURRENT_CALLS = 16;

    private final List<Link> links;

    /**
     * Creates a chain that owns the controllers.
     *
     * @param controllers the controllers by plugin name, in the order in which they are asked
     * @param timeout the limit for one call to one controller
     */
    public AdmissionChain(
            SequencedMap<String, AdmissionController> controllers,
            Duration timeout,
            MetricRegistry metrics) {
        this.links =
                controllers.entrySet().stream()
                        .map(entry -> new Link(entry.getKey(), entry.getValue(), timeout, metrics))
                        .toList();
    }

    /** Returns a future that fails with ADMISSION_DENIED or ADMISSION_FAILED unless all accept. */
    CompletableFuture<Void> review(AdmissionRequest request) {
        CompletableFuture<Void> accepted = CompletableFuture.allOf();
        for (Link link : links) accepted = accepted.thenCompose(_ -> link.review(request));
        return accepted;
    }

    /** Fails pending reviews and closes the controllers, waiting up to the timeout for each. */
    @Override
    public void close() {
        links.forEach(Link::close);
    }

    /** One plugin. */
    private static final class Link {
        private final String name;
        private final AdmissionController controller;
        private final Duration timeout;
        private final PluginInvoker invoker;
        private final Counter accepted;
        private final Counter rejected;
        private final Counter failed;
        private final Histogram duration;

        Link(
                String name,
                AdmissionController controller,
                Duration timeout,
                MetricRegistry metrics) {
            this.name = name;
            this.controller = controller;
            this.timeout = timeout;
            this.invoker = new PluginInvoker(KIND, name, timeout, MAX_CONCURRENT_CALLS);
            this.accepted = counter(metrics, name, "accepted");
            this.rejected = counter(metrics, name, "rejected");
            this.failed = counter(metrics, name, "failed");
            this.duration =
                    metrics.histogram(
                            "quorate_admission_review_duration_seconds",
                            "The time that a request waits for an admission plugin.",
                            Histogram.exponentialBuckets(0.0001, 4, 9),
                            "plugin",
                            name);
        }

        private static Counter counter(MetricRegistry metrics, String plugin, String result) {
            return metrics.counter(
                    "quorate_admission_reviews_total",
                    "The number of requests that an admission plugin has reviewed.",
                    "plugin",
                    plugin,
                    "result",
                    result);
        }

        CompletableFuture<Void> review(AdmissionRequest request) {
            long start = System.nanoTime();
            return invoker.invoke("review", () -> controller.review(request))
                    .handle((verdict, failure) -> {
                        duration.observeNanos(System.nanoTime() - start);
                        if (failure == null) return verdict;
                        failed.increment();
                        throw EtcdError.ADMISSION_FAILED.exception(
                                failure.getMessage() + "; see the log of the member");
                    })
                    .thenAccept(this::requireAccepted);
        }

        private void requireAccepted(Verdict verdict) {
            if (!verdict.isAccepted()) {
                rejected.increment();
                throw EtcdError.ADMISSION_DENIED.exception(
                        "plugin \"" + name + "\": " + verdict.reason());
            }
            accepted.increment();
        }

        /** Uses another invoker, because hung calls may hold all permits of the first. */
        void close() {
            invoker.close();
            try (var closer = new PluginInvoker(KIND, name, timeout, 1)) {
                closer.invoke(
                                "close",
                                () -> {
                                    controller.close();
                                    return true;
                                })
                        .exceptionally(_ -> false)
                        .join();
            }
        }
    }
}
