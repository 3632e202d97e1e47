/**
 * Structural rules checked on the shipped jars: module dependencies, the SPI surface, and
 * restricted use of the wall clock and JDK networking APIs.
 */
package io.quorate.e2e.architecture;
