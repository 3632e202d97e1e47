package io.quorate.engine.service.v3;

import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.http.server.http2.GrpcEndpoint;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** Serves gRPC services on a free loopback port with the production HTTP/2 stack. */
public final class NativeGrpcServer implements AutoCloseable {
    private final AtomicReference<GrpcEndpoint> endpoint = new AtomicReference<>();
    private final HttpListener listener;

    public NativeGrpcServer(List<ServerServiceDefinition> services) {
        listener =
                HttpListener.start(
                        MemberUrl.parse("http://127.0.0.1:0"),
                        HttpRouting.builder(),
                        Optional.empty(),
                        false,
                        config ->
                                endpoint.set(
                                        GrpcEndpoint.install(
                                                config, services, GrpcServerSettings.DEFAULTS)));
    }

    public int port() {
        return listener.boundUrl().port();
    }

    @Override
    public void close() {
        endpoint.get().stop(Duration.ZERO);
        listener.close();
        endpoint.get().close();
    }
}
