package io.quorate.api.http.server;

import io.helidon.common.concurrency.limits.FixedLimit;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.common.context.Context;
import io.helidon.http.encoding.ContentEncodingContext;
import io.helidon.http.media.MediaContext;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ListenerConfig;
import io.helidon.webserver.ListenerContext;
import io.helidon.webserver.Router;
import io.helidon.webserver.http.DirectHandlers;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.helidon.StreamConnectionContext;
import io.quorate.api.http.server.helidon.StreamSocket;
import io.quorate.api.http.server.http1.Http1Selector;
import io.quorate.api.http.server.http1.ReadHeaderTimeout;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Serves HTTP/1.1 on connections that were accepted elsewhere, such as HTTP connections on a peer
 * address. It binds no address itself, so clients cannot bypass the acceptor's checks. Thread-safe.
 */
public final class StreamHttpServer implements AutoCloseable {
    private final Limit concurrencyLimit = FixedLimit.create();
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private final ReadHeaderTimeout headerTimeout =
            new ReadHeaderTimeout(HttpListener.READ_HEADER_TIMEOUT);
    private final Router router;
    private final DefaultListenerContext listenerContext;
    private final Http1Selector http1Selector;

    /**
     * Creates a server for the given routes.
     *
     * @param memory is charged for requests and responses; the acceptor limits the connections
     */
    public StreamHttpServer(HttpRouting.Builder routing, ServerMemory memory) {
        this.router = Router.builder().addRouting(routing).build();
        this.listenerContext =
                new DefaultListenerContext(
                        HttpListener.webServerBuilder(routing).buildPrototype(), executor);
        this.http1Selector = new Http1Selector(HttpHandler.NONE, headerTimeout, memory);
        router.beforeStart();
    }

    /**
     * Serves one connection on the calling thread until it ends. The caller closes it afterwards.
     *
     * @param in the connection's input, starting at the first byte of the first request; closed if
     *     the client takes too long to send a request head
     * @throws IOException if the connection fails
     */
    public void serve(InputStream in, OutputStream out) throws IOException {
        try {
            http1Selector
                    .connection(
                            new StreamConnectionContext(
                                    new StreamSocket(in, out), listenerContext, router))
                    .handle(concurrencyLimit);
        } catch (CloseConnectionException e) {
            // The client disconnected, or the last response had Connection: close.
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public void close() {
        router.afterStop();
        headerTimeout.close();
        executor.shutdownNow();
    }

    /** A listener context with Helidon's defaults. */
    record DefaultListenerContext(
            ListenerConfig config,
            ExecutorService executor,
            Context context,
            MediaContext mediaContext,
            ContentEncodingContext contentEncodingContext,
            DirectHandlers directHandlers)
            implements ListenerContext {
        DefaultListenerContext(ListenerConfig config, ExecutorService executor) {
            this(
                    config,
                    executor,
                    Context.create(),
                    MediaContext.create(),
                    ContentEncodingContext.create(),
                    DirectHandlers.create());
        }
    }
}
