/**
 * Command line of the benchmark tool. {@code Main} dispatches to a server scenario, a storage
 * benchmark, the full suite or report generation.
 */
package io.quorate.benchmarks;
