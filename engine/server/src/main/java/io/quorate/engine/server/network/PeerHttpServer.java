package io.quorate.engine.server.network;

import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http.HttpService;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.StreamHttpServer;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.spi.transport.HttpFallback;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Serves the peer HTTP endpoints. The transport owns the peer listeners and verifies certificates;
 * it hands over each accepted connection that speaks HTTP. These endpoints are not reachable on any
 * other listener. Thread-safe.
 *
 * <p>The first connection creates the HTTP server, because loading Helidon takes a tenth of a
 * member's start. With static membership, no peer may ever need it.
 */
public final class PeerHttpServer implements HttpFallback, AutoCloseable {
    private static final long START_TIMEOUT_SECONDS = 30;

    private final CompletableFuture<Consumer<HttpRouting.Builder>> endpoints =
            new CompletableFuture<>();
    private final ServerMemory memory;

    // Guarded by this.
    private @Nullable StreamHttpServer server;
    private boolean closed;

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
     * @param optionalEndpoints those of the support archive, automatic membership and the CA
     */
    public void start(HttpRoutes routes, List<HttpService> optionalEndpoints) {
        endpoints.complete(routing -> {
            optionalEndpoints.forEach(routing::register);
            routes.addPeerRoutes(routing);
        });
    }

    @Override
    public void serve(InputStream in, OutputStream out) throws IOException {
        server(awaitStart()).serve(in, out);
    }

    private synchronized StreamHttpServer server(Consumer<HttpRouting.Builder> addEndpoints)
            throws IOException {
        if (closed) throw shuttingDown();
        if (server == null) {
            HttpRouting.Builder routing = HttpRouting.builder();
            addEndpoints.accept(routing);
            server = new StreamHttpServer(routing, memory);
        }
        return server;
    }

    private Consumer<HttpRouting.Builder> awaitStart() throws IOException {
        try {
            return endpoints.get(START_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("peer HTTP endpoints are not ready", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        endpoints.completeExceptionally(shuttingDown());
        if (server != null) server.close();
    }

    private static IOException shuttingDown() {
        return new IOException("server is shutting down");
    }
}
