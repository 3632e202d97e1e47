/**
 * The gRPC services of the etcd v3 API. {@link V3Services} assembles them behind the request
 * pipeline, for any {@code io.grpc} server that runs each call on a thread that may block.
 */
package io.quorate.engine.service.v3;
