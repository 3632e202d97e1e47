/**
 * Starts server processes and clusters, and reads their CPU time, memory and fsync counters from
 * {@code /proc} and {@code /metrics}.
 */
@NullMarked
package io.quorate.benchmarks.process;

import org.jspecify.annotations.NullMarked;
