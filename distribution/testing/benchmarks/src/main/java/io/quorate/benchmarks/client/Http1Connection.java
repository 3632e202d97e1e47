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

/** An HTTP/1.1 connection with at most one request in flight. */
public final class Http1Connection {
    private static final int INITIAL_BUFFER_BYTES = 4 << 10;

    private final SocketChannel socket;

    /**
     * Listener of the request in flight. The sender sets it before the reader can see a response.
     */
    @SuppressWarnings("NullAway.Init")
    private volatile ClientCall.Listener<byte[]> listener;

    // The partial response. Confined to the reader thread.
    private byte[] buffer = new byte[INITIAL_BUFFER_BYTES];
    private int bufferedBytes;

    /** Connects to a loopback port and switches the socket to non-blocking mode. */
    public Http1Connection(int port) throws IOException {
        socket = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
        socket.configureBlocking(false);
    }

    public SocketChannel socket() {
        return socket;
    }

    /** Sends a request and registers the listener for its response. */
    public void send(ClientCall.Listener<byte[]> listener, ByteBuffer... request)
            throws IOException {
        this.listener = listener;
        ByteBuffer lastBuffer = request[request.length - 1];
        while (lastBuffer.hasRemaining()) {
            // Spinning is brief, because the server reads concurrently.
            socket.write(request);
        }
    }

    /**
     * Reads the available bytes.
     *
     * @return a task that notifies the listener, or empty if the response is still incomplete
     */
    public Optional<Runnable> read() throws IOException {
        if (bufferedBytes == buffer.length) buffer = Arrays.copyOf(buffer, 2 * bufferedBytes);
        int bytesRead =
                socket.read(ByteBuffer.wrap(buffer, bufferedBytes, buffer.length - bufferedBytes));
        if (bytesRead < 0) throw new IOException("the server closed the connection");
        bufferedBytes += bytesRead;
        Optional<HttpResponse> response = HttpResponse.parse(buffer, bufferedBytes);
        if (response.isEmpty()) return Optional.empty();
        bufferedBytes = 0;
        ClientCall.Listener<byte[]> pendingListener = listener;
        return Optional.of(() -> complete(pendingListener, response.get()));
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

    /** Fails the request in flight, if any. */
    void failPendingRequest(IOException cause) {
        ClientCall.Listener<byte[]> pendingListener = listener;
        if (pendingListener != null) {
            pendingListener.onClose(
                    Status.UNAVAILABLE.withDescription(cause.getMessage()).withCause(cause),
                    new Metadata());
        }
    }
}
