/**
 * Shared fixtures of the end-to-end tests: server processes ({@code Member}, {@code Members}),
 * clusters, fault injection, certificates, clients and the reference binaries. No server class is
 * used; everything runs from the unpacked tarball.
 */
package io.quorate.e2e.framework;
