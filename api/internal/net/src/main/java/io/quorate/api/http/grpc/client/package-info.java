/**
 * The client side of gRPC over HTTP/2. {@code GrpcClientConnection} is an {@code io.grpc.Channel}
 * over a single connection. The caller provides the socket I/O, name resolution and reconnection.
 * Listener callbacks of a call run serially on an executor.
 */
package io.quorate.api.http.grpc.client;
