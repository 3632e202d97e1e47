/**
 * Runs fuzz targets: as JUnit tests that replay a committed corpus, and under Jazzer. See {@link
 * io.quorate.fuzz.FuzzTarget} and {@code docs/internals/fuzzing.md}.
 */
@NullMarked
package io.quorate.fuzz;

import org.jspecify.annotations.NullMarked;
