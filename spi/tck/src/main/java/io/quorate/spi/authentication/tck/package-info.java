/**
 * The technology compatibility kit (TCK) for authentication plugins. Extend {@link
 * io.quorate.spi.authentication.tck.AuthenticatorContract} in the tests of a plugin.
 */
package io.quorate.spi.authentication.tck;
