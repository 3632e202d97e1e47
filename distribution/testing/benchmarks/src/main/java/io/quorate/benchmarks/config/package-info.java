/** Parsed and validated command-line options of the server and storage benchmarks. */
package io.quorate.benchmarks.config;
