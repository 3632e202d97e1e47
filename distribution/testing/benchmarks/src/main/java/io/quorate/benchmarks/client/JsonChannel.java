package io.quorate.benchmarks.client;

import static java.util.Objects.requireNonNull;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.quorate.api.json.GatewayJson;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.TxnRequest;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A gRPC channel that sends each call to etcd's JSON gateway over an idle HTTP/1.1 connection.
 * Requests are passed in as protobuf bytes; responses are returned as unparsed JSON.
 *
 * <p>One thread reads all connections and runs the callbacks. The executor and deadline of a call
 * are ignored.
 */
final class JsonChannel extends Channel implements AutoCloseable {
    private static final byte[] EMPTY = {};

    private static final Map<MethodDescriptor<?, ?>, GatewayJson> REQUEST_CODECS =
            Map.of(
                    Rpcs.PUT, GatewayJson.of(PutRequest.getDescriptor()),
                    Rpcs.RANGE, GatewayJson.of(RangeRequest.getDescriptor()),
                    Rpcs.TXN, GatewayJson.of(TxnRequest.getDescriptor()));

    private final Selector selector;

    /** Guarded by itself. */
    private final Deque<Http1Connection> idleConnections = new ArrayDeque<>();

    JsonChannel(List<Http1Connection> connections) throws IOException {
        selector = Selector.open();
        for (Http1Connection connection : connections) {
            connection.socket().register(selector, SelectionKey.OP_READ, connection);
        }
        idleConnections.addAll(connections);
        Thread.ofPlatform().daemon().name("json-reader").start(this::read);
    }

    private void read() {
        try {
            while (true) {
                selector.select(key -> read((Http1Connection) key.attachment()));
            }
        } catch (ClosedSelectorException e) {
            // The channel was closed.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void read(Http1Connection connection) {
        try {
            connection
                    .read()
                    .ifPresent(callback -> {
                        // Release the connection first, because the callback sends the next
                        // request.
                        synchronized (idleConnections) {
                            idleConnections.push(connection);
                        }
                        callback.run();
                    });
        } catch (IOException e) {
            connection.socket().keyFor(selector).cancel();
            connection.failPendingRequest(e);
        }
    }

    @Override
    public String authority() {
        return "127.0.0.1";
    }

    @Override
    public <ReqT, RespT> ClientCall<ReqT, RespT> newCall(
            MethodDescriptor<ReqT, RespT> method, CallOptions options) {
        return new JsonCall<>(method);
    }

    private void send(
            MethodDescriptor<?, ?> method, byte[] message, ClientCall.Listener<byte[]> listener) {
        byte[] body = requireNonNull(REQUEST_CODECS.get(method)).write(message, EMPTY, EMPTY);
        // KV gateway paths end in the lower-case method name.
        String head =
                "POST /v3/kv/"
                        + method.getBareMethodName().toLowerCase(Locale.ROOT)
                        + " HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: */*\r\n"
                        + "Content-Type: application/json\r\nContent-Length: "
                        + body.length
                        + "\r\n\r\n";
        Http1Connection connection;
        synchronized (idleConnections) {
            connection = idleConnections.pop();
        }
        try {
            connection.send(
                    listener,
                    ByteBuffer.wrap(head.getBytes(StandardCharsets.US_ASCII)),
                    ByteBuffer.wrap(body));
        } catch (IOException e) {
            connection.failPendingRequest(e);
        }
    }

    @Override
    public void close() throws IOException {
        for (SelectionKey key : selector.keys()) key.channel().close();
        selector.close();
    }

    /** A unary call. The methods in {@link Rpcs} use byte arrays for requests and responses. */
    private final class JsonCall<ReqT, RespT> extends ClientCall<ReqT, RespT> {
        private final MethodDescriptor<ReqT, RespT> method;

        @SuppressWarnings("NullAway.Init") // Set by start().
        private Listener<byte[]> listener;

        @SuppressWarnings("NullAway.Init") // Set by sendMessage().
        private byte[] message;

        JsonCall(MethodDescriptor<ReqT, RespT> method) {
            this.method = method;
        }

        @Override
        @SuppressWarnings("unchecked")
        public void start(Listener<RespT> listener, Metadata headers) {
            this.listener = (Listener<byte[]>) listener;
        }

        @Override
        public void sendMessage(ReqT message) {
            this.message = (byte[]) message;
        }

        @Override
        public void halfClose() {
            send(method, message, listener);
        }

        @Override
        public void request(int messages) {
            // No flow control: the single response is always delivered.
        }

        @Override
        public void cancel(String message, Throwable cause) {
            // Not supported: the benchmarks cancel calls only by closing the channel.
        }
    }
}
