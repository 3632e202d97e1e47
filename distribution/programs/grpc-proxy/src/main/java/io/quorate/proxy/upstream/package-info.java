/**
 * The connection to the cluster: unary calls with retries, streams that reconnect, and the client
 * metadata that is forwarded with them. Messages are passed as serialized bytes.
 */
package io.quorate.proxy.upstream;
