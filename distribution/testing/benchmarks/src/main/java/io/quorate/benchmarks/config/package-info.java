/** Parsed and validated command-line options. */
@NullMarked
package io.quorate.benchmarks.config;

import org.jspecify.annotations.NullMarked;
