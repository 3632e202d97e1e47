package io.quorate.engine.service.v3.rpc;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.engine.service.v3.response.StreamedResponse;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * Serves {@link Route}s through the {@link Pipeline}. The JSON gateway and the service plugin host
 * call the same definitions in-process. Thread-safe.
 *
 * @param metrics registers the metrics of a method
 * @param tracer empty if tracing is disabled
 */
public record GrpcPipeline(
        Pipeline pipeline,
        Preconditions preconditions,
        LeaderMonitor leaderMonitor,
        Function<MethodDescriptor<?, ?>, RpcMetrics> metrics,
        SlowRequestLog slowRequests,
        Optional<Tracer> tracer) {

    /**
     * Returns one definition for each service. A method without a route is {@code UNIMPLEMENTED}.
     */
    public List<ServerServiceDefinition> bind(List<Route<?, ?>> routes) {
        Map<String, ServerServiceDefinition.Builder> services = new LinkedHashMap<>();
        for (Route<?, ?> route : routes) {
            String service = Objects.requireNonNull(route.rpc.method.getServiceName());
            services.computeIfAbsent(service, ServerServiceDefinition::builder)
                    .addMethod(bind(route));
        }
        return services.values().stream()
                .map(service -> StreamedResponse.allowIn(service.build()))
                .toList();
    }

    private <ReqT, RespT> ServerMethodDefinition<ReqT, RespT> bind(Route<ReqT, RespT> route) {
        RpcMetrics methodMetrics = metrics.apply(route.rpc.method);
        return ServerMethodDefinition.create(
                route.rpc.method,
                (call, headers) ->
                        new GrpcCall<>(this, route.rpc, methodMetrics, call, headers)
                                .start(route.starter, headers));
    }
}
