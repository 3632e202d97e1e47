package io.quorate.benchmarks.client;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.api.common.JsonReader;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;

/** A connection of HTTP/1.1 with at most one request under way. */
public final class Http1Connection {
    private static final int INITIAL_BUFFER_BYTES = 4 << 10;

    private final SocketChannel socket;

    /** Of the call under way; set by its sender before the reader can see an answer. */
    private volatile ClientCall.Listener<byte[]> listener;

    // Touched by the reader only: what has come of the answer.
    private byte[] buffer = new byte[INITIAL_BUFFER_BYTES];
    private int length;

    /** Opens it; reads do not block from then on. */
    public Http1Connection(int port) throws IOException {
        socket = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
        socket.configureBlocking(false);
    }

    public SocketChannel socket() {
        return socket;
    }

    /** Sends a request whose answer the listener gets. */
    public void send(ClientCall.Listener<byte[]> listener, ByteBuffer... request)
            throws IOException {
        this.listener = listener;
        ByteBuffer last = request[request.length - 1];
        while (last.hasRemaining()) {
            // The server reads while we write: there is room again at once.
            socket.write(request);
        }
    }

    /**
     * Takes what has come; the rest of the answer may still be missing.
     *
     * @return tells the caller how its call has ended; empty while some of the answer is missing
     */
    public Optional<Runnable> read() throws IOException {
        if (length == buffer.length) buffer = Arrays.copyOf(buffer, 2 * length);
        int n = socket.read(ByteBuffer.wrap(buffer, length, buffer.length - length));
        if (n < 0) throw new IOException("the server closed the connection");
        length += n;
        Optional<HttpResponse> response = HttpResponse.parse(buffer, length);
        if (response.isEmpty()) return Optional.empty();
        length = 0;
        ClientCall.Listener<byte[]> pending = listener;
        return Optional.of(() -> complete(pending, response.get()));
    }

    private static void complete(ClientCall.Listener<byte[]> listener, HttpResponse response) {
        if (response.status() == 200) {
            listener.onMessage(response.body());
            listener.onClose(Status.OK, new Metadata());
        } else {
            listener.onClose(errorStatus(response), new Metadata());
        }
    }

    private static Status errorStatus(HttpResponse response) {
        String body = new String(response.body(), StandardCharsets.UTF_8);
        if (body.startsWith("{") && JsonReader.parse(body) instanceof Map<?, ?> fields) {
            return Status.UNKNOWN.withDescription(String.valueOf(fields.get("message")));
        }
        return Status.UNKNOWN.withDescription(response.status() + " " + body.strip());
    }

    /** Tells the caller, if there is one, why no answer will come. */
    void fail(IOException cause) {
        ClientCall.Listener<byte[]> pending = listener;
        if (pending != null) {
            pending.onClose(
                    Status.UNAVAILABLE.withDescription(cause.getMessage()).withCause(cause),
                    new Metadata());
        }
    }
}
