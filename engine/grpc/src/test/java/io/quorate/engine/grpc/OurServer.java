package io.quorate.engine.grpc;

import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.grpc.ConnectionSettings;
import io.quorate.api.grpc.Traffic;
import io.quorate.api.listener.GrpcMount;
import io.quorate.api.listener.Listener;
import io.quorate.api.text.MemberUrl;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** Services on a free loopback port as a member serves them. */
final class OurServer implements AutoCloseable {
    private final AtomicReference<GrpcMount> mount = new AtomicReference<>();
    private final Listener listener;

    OurServer(List<ServerServiceDefinition> services) {
        listener =
                Listener.start(
                        MemberUrl.parse("http://127.0.0.1:0"),
                        HttpRouting.builder(),
                        Optional.empty(),
                        false,
                        config ->
                                mount.set(
                                        GrpcMount.install(
                                                config,
                                                services,
                                                ConnectionSettings.DEFAULTS,
                                                Traffic.NONE)));
    }

    int port() {
        return listener.bound().port();
    }

    @Override
    public void close() {
        mount.get().stop(Duration.ZERO);
        listener.close();
        mount.get().close();
    }
}
