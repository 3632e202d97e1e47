/** Command line of the benchmark tool. */
@NullMarked
package io.quorate.benchmarks;

import org.jspecify.annotations.NullMarked;
