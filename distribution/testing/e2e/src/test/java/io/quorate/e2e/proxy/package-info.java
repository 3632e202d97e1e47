/** Tests of {@code etcd gateway} and {@code etcd grpc-proxy} as processes. */
package io.quorate.e2e.proxy;
