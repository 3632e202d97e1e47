/**
 * Metric types and their Prometheus text exposition. {@link MetricRegistry} creates and owns each
 * {@link Counter}, {@link Gauge} and {@link Histogram}. All public types are thread-safe.
 */
package io.quorate.api.metrics;
