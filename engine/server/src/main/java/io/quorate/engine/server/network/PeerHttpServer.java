package io.quorate.engine.server.network;

import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http.HttpService;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.StreamHttpServer;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.spi.transport.HttpFallback;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Serves the peer HTTP endpoints. The transport owns the peer listeners and verifies certificates;
 * it hands over each accepted connection that speaks HTTP. These endpoints are not reachable on any
 * other listener.
 */
public final class PeerHttpServer implements HttpFallback, AutoCloseable {
    private static final long START_TIMEOUT_SECONDS = 30;

    private final CompletableFuture<StreamHttpServer> server = new CompletableFuture<>();
    private final ServerMemory memory;

    public PeerHttpServer(MemoryBudget budget) {
        // Requests of peers may use the reserve.
        this.memory =
                new ServerMemory(
                        budget,
                        new ServerMemory.RequestClassifier() {
                            @Override
                            public boolean isEssential(String target) {
                                return true;
                            }
                        });
    }

    /**
     * Starts serving. Requests that arrive earlier wait for this call.
     *
     * @param membershipEndpoint present with automatic membership
     */
    public void start(HttpRoutes routes, Optional<HttpService> membershipEndpoint) {
        HttpRouting.Builder routing = HttpRouting.builder();
        membershipEndpoint.ifPresent(routing::register);
        routes.addPeerRoutes(routing);
        server.complete(new StreamHttpServer(routing, memory));
    }

    @Override
    public void serve(InputStream in, OutputStream out) throws IOException {
        awaitStart().serve(in, out);
    }

    private StreamHttpServer awaitStart() throws IOException {
        try {
            return server.get(START_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("peer HTTP endpoints are not ready", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public void close() {
        server.completeExceptionally(new IOException("server is shutting down"));
        if (!server.isCompletedExceptionally()) server.join().close();
    }
}
