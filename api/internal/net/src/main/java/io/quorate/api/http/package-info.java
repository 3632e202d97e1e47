/**
 * Version-independent HTTP server API. An {@code HttpHandler} receives the {@code HttpRequest}
 * head, consumes the body through an {@code HttpRequestListener}, and responds through an {@code
 * HttpResponseWriter}. Both directions are streamed with backpressure.
 *
 * <p>The subpackages implement HTTP/2, HPACK and gRPC without doing any I/O themselves.
 */
package io.quorate.api.http;
