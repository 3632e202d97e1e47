package io.quorate.engine.server.network;

import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.http.server.StreamHttpServer;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.spi.transport.HttpFallback;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The pages of the peer addresses (PE-01, PE-02). The transport owns those addresses and checks the
 * certificates; clients that speak HTTP there are served on the connection that the transport has
 * accepted. No other address leads to these pages.
 */
public final class PeerHttpServer implements HttpFallback, AutoCloseable {
    private static final long START_TIMEOUT_SECONDS = 30;

    private final CompletableFuture<StreamHttpServer> server = new CompletableFuture<>();

    /** Begins to serve; requests that came before have waited for it. */
    public void start(HttpRoutes routes) {
        HttpRouting.Builder routing = HttpRouting.builder();
        routes.addPeerRoutes(routing);
        server.complete(new StreamHttpServer(routing));
    }

    @Override
    public void serve(InputStream in, OutputStream out) throws IOException {
        awaitStart().serve(in, out);
    }

    private StreamHttpServer awaitStart() throws IOException {
        try {
            return server.get(START_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("this member does not serve pages yet", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public void close() {
        server.completeExceptionally(new IOException("this member stops"));
        if (!server.isCompletedExceptionally()) server.join().close();
    }
}
