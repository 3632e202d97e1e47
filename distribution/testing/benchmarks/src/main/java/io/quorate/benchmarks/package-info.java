/** Command line of the benchmark tool. */
package io.quorate.benchmarks;
