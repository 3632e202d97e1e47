/** Collects benchmark results, and renders them as a text table or as JSON. */
package io.quorate.benchmarks.report;
