/** Collects benchmark results, stores them as JSON, and renders them as text or Markdown tables. */
package io.quorate.benchmarks.report;
