/**
 * Runs a server ({@link EmbeddedServer}) or a cluster ({@link EmbeddedCluster}) inside the calling
 * JVM, on loopback ports. Both are thread-safe and must be closed.
 */
package io.quorate.embedded;
