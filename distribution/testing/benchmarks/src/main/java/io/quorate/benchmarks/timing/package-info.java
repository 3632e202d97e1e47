/**
 * Latency histograms, open-loop request scheduling and sleeping. All times are based on {@link
 * System#nanoTime()}.
 */
@NullMarked
package io.quorate.benchmarks.timing;

import org.jspecify.annotations.NullMarked;
