package io.quorate.engine.service.v3.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.api.proto.health.HealthCheckRequest;
import io.quorate.api.proto.health.HealthCheckResponse;
import io.quorate.api.proto.health.HealthCheckResponse.ServingStatus;
import io.quorate.api.proto.health.HealthGrpc;
import io.quorate.api.proto.health.HealthListRequest;
import io.quorate.api.proto.health.HealthListResponse;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.service.v3.rpc.Rpc;

import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The gRPC health service. The only known service name is the empty string, which denotes the whole
 * server.
 */
public final class HealthService {
    private static final String WHOLE_SERVER = "";
    private static final long POLL_SECONDS = 1;

    private final BooleanSupplier isServing;
    private final ScheduledExecutorService timer;

    /**
     * Creates the service.
     *
     * @param isServing supplies the status; must be thread-safe and must not block
     * @param timer polls the status for each {@code Watch} call
     */
    public HealthService(BooleanSupplier isServing, ScheduledExecutorService timer) {
        this.isServing = isServing;
        this.timer = timer;
    }

    /** Returns the methods of this service. */
    public List<Route<?, ?>> routes() {
        return List.of(
                Rpc.of(HealthGrpc.getCheckMethod())
                        .access(Access.PUBLIC)
                        .readOnly()
                        .unary(this::check),
                Rpc.of(HealthGrpc.getListMethod())
                        .access(Access.PUBLIC)
                        .readOnly()
                        .unary(this::list),
                Rpc.of(HealthGrpc.getWatchMethod())
                        .access(Access.PUBLIC)
                        .readOnly()
                        .serverStreaming(Function.identity(), this::watch));
    }

    private HealthCheckResponse check(HealthCheckRequest request, RequestContext context) {
        if (!request.getService().equals(WHOLE_SERVER)) {
            throw Status.NOT_FOUND.withDescription("unknown service").asRuntimeException();
        }
        return response(status());
    }

    private HealthListResponse list(HealthListRequest request, RequestContext context) {
        return HealthListResponse.newBuilder()
                .putStatuses(WHOLE_SERVER, response(status()))
                .build();
    }

    /** Sends the current status, and then each change, as the health checking protocol requires. */
    private void watch(
            HealthCheckRequest request,
            ServerCallStreamObserver<HealthCheckResponse> call,
            RequestContext context) {
        if (!request.getService().equals(WHOLE_SERVER)) {
            call.onNext(response(ServingStatus.SERVICE_UNKNOWN));
            return;
        }
        ServingStatus initialStatus = status();
        call.onNext(response(initialStatus));
        var sentStatus = new AtomicReference<>(initialStatus);
        Runnable sendChange =
                () -> {
                    ServingStatus status = status();
                    if (call.isReady() && sentStatus.getAndSet(status) != status) {
                        call.onNext(response(status));
                    }
                };
        Future<?> polling =
                timer.scheduleWithFixedDelay(
                        sendChange, POLL_SECONDS, POLL_SECONDS, TimeUnit.SECONDS);
        call.setOnCancelHandler(() -> polling.cancel(false));
        call.setOnCloseHandler(() -> polling.cancel(false));
    }

    /** Returns the current status of the whole server. */
    private ServingStatus status() {
        return isServing.getAsBoolean() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    }

    private static HealthCheckResponse response(ServingStatus status) {
        return HealthCheckResponse.newBuilder().setStatus(status).build();
    }
}
