/**
 * TLS for members and clients, configured with PEM files as in etcd.
 *
 * <p>{@code TlsContexts} creates a new context for each connection from the current files, so
 * renewed certificates and revocations apply without a restart. {@code ClientSslContexts} serves
 * tools and other clients, and {@code SelfSignedCertificates} implements {@code --auto-tls}.
 */
package io.quorate.api.tls;
