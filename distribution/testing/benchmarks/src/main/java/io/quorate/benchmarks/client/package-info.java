/**
 * Low-overhead gRPC clients for load generation. Messages stay serialized, and callbacks run on the
 * connection's reader thread, so they must not block.
 */
@NullMarked
package io.quorate.benchmarks.client;

import org.jspecify.annotations.NullMarked;
