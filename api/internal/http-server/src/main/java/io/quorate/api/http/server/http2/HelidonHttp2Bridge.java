package io.quorate.api.http.server.http2;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.server.helidon.SingleRequestContext;

import org.jspecify.annotations.Nullable;

import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Set;

/** Presents one HTTP/2 request to Helidon as an HTTP/1.1 connection with a single request. */
public final class HelidonHttp2Bridge extends SingleRequestContext implements HttpRequestListener {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.http.server");

    /**
     * The maximum number of body chunks that Helidon has not read yet. At this limit, {@link
     * #onBody} blocks, which applies backpressure to the client.
     */
    private static final int MAX_QUEUED_CHUNKS = 4;

    private static final byte[] LAST_CHUNK = "0\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final Set<String> METHODS_WITHOUT_BODY =
            Set.of("GET", "HEAD", "OPTIONS", "DELETE");

    private final DataReader reader = DataReader.create(this::readChunk);
    private final Http1ToHttp2ResponseTranslator translator;

    /**
     * Whether the body has no {@code content-length} and is passed on with chunked transfer coding.
     */
    private final boolean chunked;

    private final HttpResponseWriter response;

    /** Confined to {@link #onBody}. */
    private long bodyBytes;

    /** The encoded request head; null once Helidon has read it. */
    private byte @Nullable [] headBytes;

    // Guarded by this.
    private final ArrayDeque<byte[]> bodyChunks = new ArrayDeque<>();
    private boolean bodyEnded;
    private boolean lastChunkSent;
    private boolean cancelled;
    private boolean routingFinished;

    public HelidonHttp2Bridge(
            ConnectionContext connection, HttpRequest request, HttpResponseWriter response) {
        super(connection);
        this.response = response;
        boolean lengthUnknown = request.header("content-length").isEmpty();
        this.bodyEnded = lengthUnknown && METHODS_WITHOUT_BODY.contains(request.method());
        this.lastChunkSent = bodyEnded;
        this.chunked = lengthUnknown && !bodyEnded;
        this.headBytes = encodeHead(request).getBytes(StandardCharsets.ISO_8859_1);
        this.translator =
                new Http1ToHttp2ResponseTranslator(response, request.method().equals("HEAD"));
    }

    private String encodeHead(HttpRequest request) {
        StringBuilder text = new StringBuilder(256);
        text.append(request.method()).append(' ').append(request.path());
        if (!request.query().isEmpty()) {
            text.append('?').append(request.query());
        }
        text.append(" HTTP/1.1\r\n");
        request.forEachHeader((name, value) -> {
            // Expect concerns the client's connection, and interim responses are not forwarded.
            if (!name.equals("expect")) text.append(name).append(": ").append(value).append("\r\n");
        });
        if (chunked) {
            text.append("Transfer-Encoding: chunked\r\n");
        }
        return text.append("\r\n").toString();
    }

    /** Runs Helidon's routing on the calling thread until the response has ended. */
    public void serve(ServerConnectionSelector http1Selector, Limit limit) {
        try {
            http1Selector.connection(this).handle(limit);
        } catch (CloseConnectionException e) {
            // Expected, because there is no further request.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            LOG.log(Level.WARNING, "failed to complete an HTTP response", e);
        } finally {
            synchronized (this) {
                routingFinished = true;
                bodyChunks.clear();
                notifyAll();
            }
            translator.finish();
        }
    }

    // ---- Helidon's view of the connection

    @Override
    public DataReader dataReader() {
        return reader;
    }

    @Override
    public DataWriter dataWriter() {
        return translator;
    }

    private byte @Nullable [] readChunk() {
        if (headBytes != null) {
            byte[] bytes = headBytes;
            headBytes = null;
            return bytes;
        }
        byte[] data = nextBodyChunk();
        if (data == null || !chunked) {
            return data;
        }
        if (data == LAST_CHUNK) {
            return data;
        }
        byte[] sizeLine =
                (Integer.toHexString(data.length) + "\r\n").getBytes(StandardCharsets.US_ASCII);
        byte[] chunk = Arrays.copyOf(sizeLine, sizeLine.length + data.length + 2);
        System.arraycopy(data, 0, chunk, sizeLine.length, data.length);
        chunk[chunk.length - 2] = '\r';
        chunk[chunk.length - 1] = '\n';
        return chunk;
    }

    /**
     * Blocks until the next chunk arrives. Returns null at the end of the body, which Helidon sees
     * as end of stream.
     */
    private synchronized byte @Nullable [] nextBodyChunk() {
        while (bodyChunks.isEmpty() && !bodyEnded && !cancelled) {
            // Helidon drains the body after the response, but a closed stream has no more events.
            if (translator.isDone()) throw new CloseConnectionException("the response has ended");
            try {
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CloseConnectionException("interrupted", e);
            }
        }
        if (cancelled) {
            throw new CloseConnectionException("the client disconnected");
        }
        notifyAll();
        if (bodyChunks.isEmpty() && chunked && !lastChunkSent) {
            lastChunkSent = true;
            return LAST_CHUNK;
        }
        return bodyChunks.poll();
    }

    // ---- HTTP/2 stream events

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        bodyBytes += length;
        if (!response.reserveRequestBytes(bodyReservationBytes(bodyBytes))) {
            onCancel();
            return;
        }
        byte[] chunk = Arrays.copyOfRange(bytes, offset, offset + length);
        synchronized (this) {
            while (bodyChunks.size() >= MAX_QUEUED_CHUNKS && !routingFinished && !cancelled) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return;
                }
            }
            if (!routingFinished && !bodyEnded) {
                bodyChunks.add(chunk);
                notifyAll();
            }
        }
    }

    @Override
    public synchronized void onRequestEnd() {
        bodyEnded = true;
        notifyAll();
    }

    @Override
    public void onWritable() {
        // Not needed, because Helidon's thread blocks in its write.
    }

    @Override
    public void onCancel() {
        translator.cancel();
        synchronized (this) {
            cancelled = true;
            notifyAll();
        }
    }
}
