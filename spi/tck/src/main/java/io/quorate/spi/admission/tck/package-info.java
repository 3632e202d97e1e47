/** The contract tests that every admission plugin must pass. */
package io.quorate.spi.admission.tck;
