/**
 * Collects benchmark results, stores them as JSON, and renders them as text tables, Markdown tables
 * and SVG charts.
 */
package io.quorate.benchmarks.report;
