/**
 * Low-overhead gRPC clients for load generation. Messages stay serialized, and callbacks run on the
 * connection's reader thread, so they must not block.
 */
package io.quorate.benchmarks.client;
