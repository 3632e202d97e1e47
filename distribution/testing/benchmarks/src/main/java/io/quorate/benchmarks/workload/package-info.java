/** The load generator, and the requests that the scenarios send. */
@NullMarked
package io.quorate.benchmarks.workload;

import org.jspecify.annotations.NullMarked;
