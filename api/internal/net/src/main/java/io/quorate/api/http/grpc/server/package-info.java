/**
 * The server side of gRPC over HTTP/2. {@code GrpcServer} holds the services and limits, and
 * creates one {@code GrpcServerConnection} per client, which serves both gRPC and plain HTTP
 * streams. The caller provides the socket I/O.
 *
 * <p>This code parses input before authentication, so every buffer and every kind of unproductive
 * frame is bounded by {@code GrpcServerSettings}. Handlers run on an executor and never block the
 * reader thread.
 */
package io.quorate.api.http.grpc.server;
