/**
 * {@code etcd grpc-proxy}, as a command ({@code ProxyCommand}) and as a library ({@code
 * GrpcProxy}). This package wires the subpackages together and forwards every RPC without a
 * dedicated handler as raw bytes.
 */
package io.quorate.proxy;
