/** The contract tests that every backup store must pass. */
package io.quorate.spi.backup.tck;
