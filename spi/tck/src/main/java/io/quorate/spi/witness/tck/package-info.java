/** The contract tests that every witness store must pass. */
package io.quorate.spi.witness.tck;
