/**
 * The cryptography SPI. A {@link io.quorate.spi.crypto.CryptoProvider} supplies the JCA and JSSE
 * providers of a process.
 */
package io.quorate.spi.crypto;
