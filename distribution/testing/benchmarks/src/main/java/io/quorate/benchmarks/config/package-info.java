/** Parsed and validated command-line options. */
package io.quorate.benchmarks.config;
