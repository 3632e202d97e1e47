/**
 * Connects the I/O-free HTTP/2 and gRPC server to a Helidon listener. {@code GrpcEndpoint} installs
 * it and manages graceful shutdown. Plain HTTP/2 requests that no {@code HttpHandler} accepts are
 * passed to Helidon's routing.
 */
package io.quorate.api.http.server.http2;
