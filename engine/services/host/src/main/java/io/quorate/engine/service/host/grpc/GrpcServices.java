package io.quorate.engine.service.host.grpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.InternalServer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.helidon.config.Config;
import io.helidon.webserver.grpc.GrpcRouting;
import io.quorate.api.http.RawMarshaller;
import io.quorate.api.http.server.filter.OriginPolicy;
import io.quorate.engine.service.host.call.MemberAccess;
import io.quorate.engine.service.host.call.PluginRunner;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The gRPC services of all plugins. Not thread-safe. */
public final class GrpcServices {
    private final Map<String, Service> byName = new LinkedHashMap<>();

    /**
     * A service.
     *
     * @param prototype describes the methods; its handlers are never called
     * @param factory creates the service for one call; plugin code
     */
    private record Service(
            ServerServiceDefinition prototype,
            Supplier<ServerServiceDefinition> factory,
            PluginRunner plugin) {}

    /**
     * Adds a service, and instantiates it once to learn its methods.
     *
     * @throws IllegalStateException if a service with the same name has been added
     */
    public void add(PluginRunner plugin, Supplier<ServerServiceDefinition> factory) {
        ServerServiceDefinition prototype = PluginRunner.runWithoutCall(factory);
        String name = prototype.getServiceDescriptor().getName();
        if (byName.putIfAbsent(name, new Service(prototype, factory, plugin)) != null) {
            throw new IllegalStateException("the gRPC service " + name + " is defined twice");
        }
    }

    /**
     * Adds server reflection for the services added so far. Helidon's own would parse requests
     * before they are authenticated and charged.
     */
    public void addReflection(PluginRunner runner) {
        Server server = new ServiceList(byName.values().stream().map(Service::prototype).toList());
        ServerInterceptor bindServer =
                new ServerInterceptor() {
                    @Override
                    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
                            ServerCall<ReqT, RespT> call,
                            Metadata headers,
                            ServerCallHandler<ReqT, RespT> next) {
                        return Contexts.interceptCall(
                                Context.current()
                                        .withValue(InternalServer.SERVER_CONTEXT_KEY, server),
                                call,
                                headers,
                                next);
                    }
                };
        ServerServiceDefinition reflection =
                ServerInterceptors.intercept(ProtoReflectionServiceV1.newInstance(), bindServer);
        add(runner, () -> reflection);
    }

    /** Returns the routing for helidon-grpc. */
    public GrpcRouting.Builder routing(MemberAccess member, OriginPolicy origins) {
        GrpcRouting.Builder routing = GrpcRouting.builder().config(Config.empty());
        byName.forEach((name, service) -> {
            ServerServiceDefinition.Builder serialized = ServerServiceDefinition.builder(name);
            for (ServerMethodDefinition<?, ?> method : service.prototype.getMethods()) {
                serialized.addMethod(
                        serializedMethod(method.getMethodDescriptor(), service, member));
            }
            routing.service(ServerInterceptors.intercept(serialized.build(), origins));
        });
        return routing;
    }

    private static <ReqT, RespT> ServerMethodDefinition<byte[], byte[]> serializedMethod(
            MethodDescriptor<ReqT, RespT> method, Service service, MemberAccess member) {
        return ServerMethodDefinition.create(
                RawMarshaller.forMethod(method),
                (transport, headers) -> {
                    GrpcStream stream = GrpcStream.current();
                    var call =
                            new PluginCall<>(
                                    method,
                                    () -> newHandler(service, method),
                                    service.plugin,
                                    member,
                                    transport,
                                    headers,
                                    stream);
                    stream.attach(call);
                    transport.request(Integer.MAX_VALUE);
                    return call.start();
                });
    }

    @SuppressWarnings("unchecked") // every instance of a service has the same methods
    private static <ReqT, RespT> ServerCallHandler<ReqT, RespT> newHandler(
            Service service, MethodDescriptor<ReqT, RespT> method) {
        return (ServerCallHandler<ReqT, RespT>)
                Objects.requireNonNull(service.factory.get().getMethod(method.getFullMethodName()))
                        .getServerCallHandler();
    }

    /** The view of a server that grpc-java's reflection service needs. */
    private static final class ServiceList extends Server {
        private final List<ServerServiceDefinition> services;

        ServiceList(List<ServerServiceDefinition> services) {
            this.services = services;
        }

        @Override
        public List<ServerServiceDefinition> getImmutableServices() {
            return services;
        }

        @Override
        public Server start() {
            return this;
        }

        @Override
        public Server shutdown() {
            return this;
        }

        @Override
        public Server shutdownNow() {
            return this;
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }

        @Override
        public void awaitTermination() {}
    }
}
