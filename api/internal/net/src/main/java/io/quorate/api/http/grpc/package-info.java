/**
 * The parts of the gRPC over HTTP/2 protocol that the client and the server share: the mapping
 * between metadata and headers, length-prefixed message framing, and inbound flow control with
 * bounded buffering.
 */
package io.quorate.api.http.grpc;
