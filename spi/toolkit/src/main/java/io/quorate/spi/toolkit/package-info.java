/**
 * Optional building blocks for storage plugins. They are not part of the storage contract, but are
 * versioned with the storage SPI.
 */
package io.quorate.spi.toolkit;
