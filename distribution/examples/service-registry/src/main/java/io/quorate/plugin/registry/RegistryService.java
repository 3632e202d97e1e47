package io.quorate.plugin.registry;

import io.grpc.stub.StreamObserver;
import io.quorate.plugin.registry.v1.DeregisterRequest;
import io.quorate.plugin.registry.v1.DeregisterResponse;
import io.quorate.plugin.registry.v1.Instance;
import io.quorate.plugin.registry.v1.RegisterRequest;
import io.quorate.plugin.registry.v1.RegisterResponse;
import io.quorate.plugin.registry.v1.RegistryGrpc;
import io.quorate.plugin.registry.v1.ResolveRequest;
import io.quorate.plugin.registry.v1.ResolveResponse;
import io.quorate.plugin.registry.v1.WatchResponse;
import io.quorate.spi.service.Store;

import jakarta.inject.Inject;

/** The gRPC API of the registry, for one call. */
public final class RegistryService extends RegistryGrpc.RegistryImplBase {
    private final Registry registry;
    private final Store store;

    @Inject
    public RegistryService(Registry registry, Store store) {
        this.registry = registry;
        this.store = store;
    }

    @Override
    public void register(RegisterRequest request, StreamObserver<RegisterResponse> responses) {
        Instance instance = request.getInstance();
        registry.register(
                store,
                request.getService(),
                instance.getId(),
                instance.getAddress(),
                request.getTtlSeconds());
        respond(responses, RegisterResponse.getDefaultInstance());
    }

    @Override
    public void deregister(
            DeregisterRequest request, StreamObserver<DeregisterResponse> responses) {
        boolean removed = registry.deregister(store, request.getService(), request.getId());
        respond(responses, DeregisterResponse.newBuilder().setRemoved(removed).build());
    }

    @Override
    public void resolve(ResolveRequest request, StreamObserver<ResolveResponse> responses) {
        respond(
                responses,
                ResolveResponse.newBuilder()
                        .addAllInstances(registry.resolve(store, request.getService()))
                        .build());
    }

    @Override
    public void watch(ResolveRequest request, StreamObserver<WatchResponse> responses) {
        registry.watch(store, request.getService(), responses::onNext, responses::onError);
    }

    private static <T> void respond(StreamObserver<T> responses, T response) {
        responses.onNext(response);
        responses.onCompleted();
    }
}
