/**
 * {@code etcd gateway}, a layer 4 TCP proxy. {@code Gateway} accepts connections, {@code
 * EndpointSelector} chooses a member for each, and {@code RelayThread}s copy the bytes without
 * inspecting them, so TLS is end to end.
 */
package io.quorate.gateway;
