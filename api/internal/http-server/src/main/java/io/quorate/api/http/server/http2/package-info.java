/**
 * Connects the I/O-free HTTP/2 and gRPC server to a Helidon listener. {@code GrpcEndpoint} installs
 * it and manages graceful shutdown. Plain HTTP/2 requests that no {@code HttpHandler} accepts are
 * translated to HTTP/1.1 for Helidon's routing.
 */
package io.quorate.api.http.server.http2;
