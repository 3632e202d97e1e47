/**
 * Latency histograms, open-loop request scheduling and sleeping. All times are based on {@link
 * System#nanoTime()}.
 */
package io.quorate.benchmarks.timing;
