/** Collects benchmark results, and renders them as text, as JSON or for the documentation. */
@NullMarked
package io.quorate.benchmarks.report;

import org.jspecify.annotations.NullMarked;
