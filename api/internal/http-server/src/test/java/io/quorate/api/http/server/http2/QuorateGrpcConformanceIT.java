package io.quorate.api.http.server.http2;

import io.quorate.api.http.grpc.server.GrpcServerSettings;

/** Runs the conformance tests against Quorate's gRPC server. */
final class QuorateGrpcConformanceIT extends GrpcConformanceContract {
    @Override
    Server start(ConformanceService service, GrpcServerSettings settings) {
        return GrpcTestServer.startPlaintext(settings, service.definition());
    }
}
