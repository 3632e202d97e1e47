/**
 * The {@code tcp} transport: the common framed protocol directly on a TCP or Unix domain socket,
 * optionally with TLS.
 */
package io.quorate.transport.tcp;
