package io.quorate.api.http.server.http2;

import io.quorate.api.http.grpc.server.GrpcServerSettings;

import org.junit.jupiter.api.Tag;

/** Runs the conformance tests against Quorate's gRPC server. */
@Tag("ci")
final class QuorateGrpcConformanceIT extends GrpcConformanceContract {
    @Override
    Server start(ConformanceService service, GrpcServerSettings settings) {
        return GrpcTestServer.startPlaintext(settings, service.definition());
    }
}
