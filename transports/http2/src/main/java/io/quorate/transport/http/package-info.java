/**
 * The {@code http2} transport. {@code HttpPipeFactory} runs the common framed protocol inside one
 * bidirectional gRPC call per connection, and {@code GrpcCallPipe} adapts that call to a pair of
 * blocking byte streams.
 */
package io.quorate.transport.http;
