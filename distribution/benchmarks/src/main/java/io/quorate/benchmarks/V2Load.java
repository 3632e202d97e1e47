package io.quorate.benchmarks;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;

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
 * Clients of the v2 API, each with a connection of HTTP/1.1, on which it sends the next request
 * when it has the answer to the last. One thread serves them all, so that the measuring machine is
 * left to the server.
 */
final class V2Load implements Running {
    /** What the clients do. */
    enum Kind {
        PUT,
        GET;

        String title() {
            return "v2 " + name().toLowerCase(Locale.ROOT);
        }
    }

    private static final int ANSWER_BYTES_MAX = 64 << 10;

    private final CompletableFuture<Void> failed = new CompletableFuture<>();
    private final SplittableRandom random = new SplittableRandom(0);
    private final Selector selector = Selector.open();
    private final int clients;
    private final Thread thread;

    /** By the number of their key. */
    private final byte[][] requests;

    /** Guarded by this. */
    private final Histogram latencies = new Histogram();

    private volatile boolean measuring;
    private volatile boolean over;

    /**
     * Begins at once.
     *
     * @param ports of the members, which the clients are spread over
     */
    V2Load(Kind kind, Setup setup, List<Integer> ports) throws IOException {
        clients = setup.clients();
        requests = new byte[setup.keys()][];
        Arrays.setAll(requests, key -> request(kind, setup, key));
        for (int i = 0; i < clients; i++) {
            Client client = new Client(new JsonConnection(ports.get(i % ports.size())));
            client.connection.socket().register(selector, SelectionKey.OP_READ, client);
            client.ask();
        }
        thread = Thread.ofPlatform().daemon().name("v2-clients").start(this::serve);
    }

    private void serve() {
        try (selector) {
            while (!over && !failed.isDone()) {
                selector.select(key -> ((Client) key.attachment()).read());
            }
            for (SelectionKey key : selector.keys()) key.channel().close();
        } catch (IOException e) {
            failed.completeExceptionally(e);
        }
    }

    /** Puts all keys, so that gets find something. */
    static void fill(Setup setup, int port) throws IOException {
        try (Socket socket = connect(port)) {
            byte[] buffer = new byte[ANSWER_BYTES_MAX];
            for (int key = 0; key < setup.keys(); key++) {
                exchange(socket, request(Kind.PUT, setup, key), buffer);
            }
        }
    }

    private static Socket connect(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        return socket;
    }

    private static byte[] request(Kind kind, Setup setup, long number) {
        String key = Setup.digits(number % setup.keys(), setup.keyBytes());
        String head = kind + " /v2/keys/load/" + key + " HTTP/1.1\r\nHost: load\r\n";
        if (kind == Kind.GET) return (head + "\r\n").getBytes(StandardCharsets.US_ASCII);
        String value = "value=" + text(number, setup.valueBytes());
        return (head
                        + "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: "
                        + value.length()
                        + "\r\n\r\n"
                        + value)
                .getBytes(StandardCharsets.US_ASCII);
    }

    /** Letters and digits, the same for the same number. */
    private static String text(long number, int length) {
        SplittableRandom random = new SplittableRandom(number);
        StringBuilder text = new StringBuilder(length);
        while (text.length() < length) text.append(Long.toString(random.nextLong(1L << 60), 36));
        return text.substring(0, length);
    }

    /** Sends a request and reads its answer. */
    private static void exchange(Socket socket, byte[] request, byte[] buffer) throws IOException {
        socket.getOutputStream().write(request);
        InputStream in = socket.getInputStream();
        int length = 0;
        Optional<HttpAnswer> answer = Optional.empty();
        while (answer.isEmpty()) {
            int n = in.read(buffer, length, buffer.length - length);
            if (n <= 0) throw new IOException("the server closed the connection");
            length += n;
            answer = HttpAnswer.parse(buffer, length);
        }
        if (answer.get().status() >= 300) {
            throw new IOException(new String(buffer, 0, length, StandardCharsets.UTF_8));
        }
    }

    @Override
    public void measure() {
        measuring = true;
    }

    @Override
    public synchronized Histogram end() {
        measuring = false;
        return latencies;
    }

    private synchronized void record(long nanos) {
        if (measuring) latencies.record(nanos);
    }

    @Override
    public int closedLoops() {
        return clients;
    }

    @Override
    public CompletableFuture<Void> failed() {
        return failed;
    }

    @Override
    public void drain() {
        over = true;
        selector.wakeup();
        try {
            thread.join();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private final class Client extends ClientCall.Listener<byte[]> {
        private final JsonConnection connection;
        private long askedNanos;

        Client(JsonConnection connection) {
            this.connection = connection;
        }

        void ask() {
            askedNanos = System.nanoTime();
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
                record(System.nanoTime() - askedNanos);
                ask();
            } else {
                failed.completeExceptionally(status.asException());
            }
        }
    }
}
