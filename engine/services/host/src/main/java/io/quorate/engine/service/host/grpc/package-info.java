/** Runs the gRPC services of plugins on helidon-grpc, with workarounds for the defects in ADR 4. */
package io.quorate.engine.service.host.grpc;
