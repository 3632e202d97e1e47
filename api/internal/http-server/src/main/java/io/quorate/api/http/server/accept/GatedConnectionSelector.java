package io.quorate.api.http.server.accept;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;

/**
 * Accepts connections before the server is ready, but leaves their data in the socket until then.
 * As in etcd, a member's ports are therefore open while it waits for its cluster.
 */
public final class GatedConnectionSelector implements ServerConnectionSelector {
    private final ServerConnectionSelector delegate;
    private final CompletableFuture<?> ready;
    private final UnaryOperator<Runnable> whileRefusing;

    private GatedConnectionSelector(
            ServerConnectionSelector delegate,
            CompletableFuture<?> ready,
            UnaryOperator<Runnable> whileRefusing) {
        this.delegate = delegate;
        this.ready = ready;
        this.whileRefusing = whileRefusing;
    }

    /**
     * Wraps all selectors that have been added to the listener so far.
     *
     * @param ready completes when the server is ready. If it fails, waiting connections are closed
     * @param whileRefusing registers an action that closes a waiting connection, for when the
     *     server cannot become ready soon, and returns an action that removes it
     */
    public static void install(
            WebServerConfig.Builder listener,
            CompletableFuture<?> ready,
            UnaryOperator<Runnable> whileRefusing) {
        List<ServerConnectionSelector> selectors = List.copyOf(listener.connectionSelectors());
        listener.clearConnectionSelectors();
        for (ServerConnectionSelector selector : selectors) {
            listener.addConnectionSelector(
                    new GatedConnectionSelector(selector, ready, whileRefusing));
        }
    }

    @Override
    public int bytesToIdentifyConnection() {
        return delegate.bytesToIdentifyConnection();
    }

    @Override
    public Support supports(BufferData data) {
        return delegate.supports(data);
    }

    @Override
    public Set<String> supportedApplicationProtocols() {
        return delegate.supportedApplicationProtocols();
    }

    @Override
    public ServerConnection connection(ConnectionContext context) {
        // A server that failed before it was ready may not have enabled authentication yet.
        return ready.state() == Future.State.SUCCESS
                ? delegate.connection(context)
                : new GatedConnection(context);
    }

    private final class GatedConnection implements ServerConnection {
        private final ConnectionContext context;
        private final CompletableFuture<Void> closed = new CompletableFuture<>();

        /** Null until the server is ready. */
        private volatile @Nullable ServerConnection connection;

        GatedConnection(ConnectionContext context) {
            this.context = context;
        }

        @Override
        public void handle(Limit limit) throws InterruptedException {
            Runnable unregister = whileRefusing.apply(() -> closed.complete(null));
            try {
                CompletableFuture.anyOf(ready, closed).join();
            } catch (CompletionException e) {
                throw new CloseConnectionException("the server failed to start", e);
            } finally {
                unregister.run();
            }
            ServerConnection currentConnection = delegate.connection(context);
            connection = currentConnection;
            // Either close() observes the connection, or this thread observes the close.
            if (closed.isDone()) throw new CloseConnectionException("closed before it was served");
            currentConnection.handle(limit);
        }

        @Override
        public Duration idleTime() {
            ServerConnection currentConnection = connection;
            return currentConnection == null ? Duration.ZERO : currentConnection.idleTime();
        }

        @Override
        public void close(boolean interrupt) {
            closed.complete(null);
            ServerConnection currentConnection = connection;
            if (currentConnection != null) currentConnection.close(interrupt);
        }
    }
}
