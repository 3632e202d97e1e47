/**
 * Low-overhead gRPC and HTTP/1.1 clients for load generation. Messages stay serialized, and
 * callbacks run on the connection's reader thread, so they must not block.
 */
package io.quorate.benchmarks.client;
