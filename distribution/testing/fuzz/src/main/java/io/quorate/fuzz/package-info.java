/**
 * Runs fuzz targets: as JUnit tests that replay a committed corpus, and under Jazzer. See {@link
 * io.quorate.fuzz.FuzzTarget} and {@code docs/internals/fuzzing.md}.
 */
package io.quorate.fuzz;
