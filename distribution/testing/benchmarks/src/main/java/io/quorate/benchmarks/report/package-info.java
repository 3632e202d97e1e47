/** Collects benchmark results, and renders them as a text table or as JSON. */
@NullMarked
package io.quorate.benchmarks.report;

import org.jspecify.annotations.NullMarked;
