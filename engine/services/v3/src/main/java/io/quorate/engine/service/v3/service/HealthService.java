package io.quorate.engine.service.v3.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.health.HealthCheckRequest;
import io.quorate.api.proto.health.HealthCheckResponse;
import io.quorate.api.proto.health.HealthCheckResponse.ServingStatus;
import io.quorate.api.proto.health.HealthGrpc;
import io.quorate.api.proto.health.HealthListRequest;
import io.quorate.api.proto.health.HealthListResponse;

/**
 * The gRPC health service. Reports {@code SERVING} whenever it can respond. The only known service
 * name is the empty string, which denotes the whole server.
 */
public final class HealthService extends HealthGrpc.HealthImplBase {
    private static final String WHOLE_SERVER = "";

    @Override
    public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    if (!request.getService().equals(WHOLE_SERVER)) {
                        throw Status.NOT_FOUND
                                .withDescription("unknown service")
                                .asRuntimeException();
                    }
                    return response(ServingStatus.SERVING);
                });
    }

    @Override
    public void list(HealthListRequest request, StreamObserver<HealthListResponse> observer) {
        UnaryCalls.respond(
                observer,
                () ->
                        HealthListResponse.newBuilder()
                                .putStatuses(WHOLE_SERVER, response(ServingStatus.SERVING))
                                .build());
    }

    /**
     * Sends the current status and keeps the stream open, as the health checking protocol requires.
     */
    @Override
    public void watch(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
        ((ServerCallStreamObserver<HealthCheckResponse>) observer).setOnCancelHandler(() -> {});
        boolean isKnownService = request.getService().equals(WHOLE_SERVER);
        observer.onNext(
                response(isKnownService ? ServingStatus.SERVING : ServingStatus.SERVICE_UNKNOWN));
    }

    private static HealthCheckResponse response(ServingStatus status) {
        return HealthCheckResponse.newBuilder().setStatus(status).build();
    }
}
