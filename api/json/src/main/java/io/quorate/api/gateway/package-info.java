/**
 * The JSON gateway, which serves the v3 gRPC API under {@code /v3} with the same paths, responses
 * and errors as etcd's grpc-gateway.
 *
 * <p>{@link GrpcGateway} routes an HTTP request to a gRPC method and invokes the service
 * in-process, including its interceptors. {@code UnaryGatewayCall} and {@code StreamingGatewayCall}
 * adapt the HTTP exchange to {@code io.grpc.ServerCall}, and {@code WebSocketCall} carries the same
 * calls over RFC 6455. The package does no I/O of its own.
 */
package io.quorate.api.gateway;
