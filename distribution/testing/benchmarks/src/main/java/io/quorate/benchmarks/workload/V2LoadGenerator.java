package io.quorate.benchmarks.workload;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.benchmarks.client.Http1Connection;
import io.quorate.benchmarks.client.HttpResponse;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.timing.Histogram;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Generates closed-loop load on the v2 API, with one HTTP/1.1 connection per client. A single
 * thread drives all clients, which leaves the machine's CPUs to the server.
 */
public final class V2LoadGenerator implements LoadGenerator {
    /** The request that the clients send. */
    public enum Kind {
        PUT,
        GET;

        public String label() {
            return "v2 " + name().toLowerCase(Locale.ROOT);
        }
    }

    private static final int MAX_RESPONSE_BYTES = 64 << 10;

    private final CompletableFuture<Void> failed = new CompletableFuture<>();
    private final SplittableRandom random = new SplittableRandom(0);
    private final Selector selector = Selector.open();
    private final int clients;
    private final Thread thread;

    /** Serialized requests by key index. */
    private final byte[][] requests;

    /** Guarded by this. */
    private final Histogram latencies = new Histogram();

    private volatile boolean measuring;
    private volatile boolean stopped;

    /**
     * Starts generating load.
     *
     * @param ports the client ports of the members, assigned to clients round-robin
     */
    public V2LoadGenerator(Kind kind, LoadProfile profile, List<Integer> ports) throws IOException {
        clients = profile.clients();
        requests = new byte[profile.keys()][];
        Arrays.setAll(requests, key -> encodeRequest(kind, profile, key));
        for (int i = 0; i < clients; i++) {
            Client client = new Client(new Http1Connection(ports.get(i % ports.size())));
            client.connection.socket().register(selector, SelectionKey.OP_READ, client);
            client.sendNext();
        }
        thread = Thread.ofPlatform().daemon().name("v2-clients").start(this::runSelector);
    }

    private void runSelector() {
        try (selector) {
            while (!stopped && !failed.isDone()) {
                selector.select(key -> ((Client) key.attachment()).read());
            }
            for (SelectionKey key : selector.keys()) key.channel().close();
        } catch (IOException e) {
            failed.completeExceptionally(e);
        }
    }

    /** Puts every key, so that gets succeed. */
    public static void populate(LoadProfile profile, int port) throws IOException {
        try (Socket socket = connect(port)) {
            byte[] buffer = new byte[MAX_RESPONSE_BYTES];
            for (int key = 0; key < profile.keys(); key++) {
                exchange(socket, encodeRequest(Kind.PUT, profile, key), buffer);
            }
        }
    }

    private static Socket connect(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        return socket;
    }

    private static byte[] encodeRequest(Kind kind, LoadProfile profile, long index) {
        String key = LoadProfile.zeroPad(index % profile.keys(), profile.keyBytes());
        String head = kind + " /v2/keys/load/" + key + " HTTP/1.1\r\nHost: load\r\n";
        if (kind == Kind.GET) return (head + "\r\n").getBytes(StandardCharsets.US_ASCII);
        String value = "value=" + randomText(index, profile.valueBytes());
        return (head
                        + "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: "
                        + value.length()
                        + "\r\n\r\n"
                        + value)
                .getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns an alphanumeric string that depends only on the index. */
    private static String randomText(long index, int length) {
        SplittableRandom random = new SplittableRandom(index);
        StringBuilder text = new StringBuilder(length);
        while (text.length() < length) text.append(Long.toString(random.nextLong(1L << 60), 36));
        return text.substring(0, length);
    }

    /** Sends a request and waits for its response. */
    private static void exchange(Socket socket, byte[] request, byte[] buffer) throws IOException {
        socket.getOutputStream().write(request);
        InputStream in = socket.getInputStream();
        int length = 0;
        Optional<HttpResponse> response = Optional.empty();
        while (response.isEmpty()) {
            int n = in.read(buffer, length, buffer.length - length);
            if (n <= 0) throw new IOException("the server closed the connection");
            length += n;
            response = HttpResponse.parse(buffer, length);
        }
        if (response.get().status() >= 300) {
            throw new IOException(new String(buffer, 0, length, StandardCharsets.UTF_8));
        }
    }

    @Override
    public void startMeasuring() {
        measuring = true;
    }

    @Override
    public synchronized Histogram stopMeasuring() {
        measuring = false;
        return latencies;
    }

    private synchronized void record(long nanos) {
        if (measuring) latencies.record(nanos);
    }

    @Override
    public int closedLoopClients() {
        return clients;
    }

    @Override
    public CompletableFuture<Void> failed() {
        return failed;
    }

    @Override
    public void drain() {
        stopped = true;
        selector.wakeup();
        try {
            thread.join();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private final class Client extends ClientCall.Listener<byte[]> {
        private final Http1Connection connection;
        private long sentNanos;

        Client(Http1Connection connection) {
            this.connection = connection;
        }

        void sendNext() {
            sentNanos = System.nanoTime();
            try {
                connection.send(this, ByteBuffer.wrap(requests[random.nextInt(requests.length)]));
            } catch (IOException e) {
                failed.completeExceptionally(e);
            }
        }

        void read() {
            try {
                connection.read().ifPresent(Runnable::run);
            } catch (IOException e) {
                failed.completeExceptionally(e);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) {
                record(System.nanoTime() - sentNanos);
                sendNext();
            } else {
                failed.completeExceptionally(status.asException());
            }
        }
    }
}
