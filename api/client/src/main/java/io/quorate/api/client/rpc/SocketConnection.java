package io.quorate.api.client.rpc;

import static java.util.Objects.requireNonNull;

import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.api.client.endpoint.ClientEndpoint;
import io.quorate.api.common.HostLookup;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.tls.ChannelSocket;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Connects a {@link GrpcClientConnection} to a plaintext or TLS socket. A dedicated thread reads
 * from the socket; writes happen on whichever thread has data to send.
 */
final class SocketConnection implements ByteSink {
    private static final int READ_BUFFER_BYTES = 32 << 10;

    private final Socket rawSocket;
    private final InputStream in;
    private final OutputStream out;

    private SocketConnection(Socket rawSocket, Socket applicationSocket) throws IOException {
        this.rawSocket = rawSocket;
        this.in = applicationSocket.getInputStream();
        this.out = applicationSocket.getOutputStream();
    }

    /**
     * Connects on the calling thread and waits for the server's HTTP/2 SETTINGS. The wait is
     * necessary because a process that is hung or about to exit still accepts TCP connections. A
     * write request sent to such a process would be lost, and the client could not prove that a
     * retry is safe.
     *
     * @param attempt selects the address of the host that is tried first, so that successive
     *     attempts reach different members
     * @param timeout applies separately to the TCP connect, the TLS handshake and the wait for
     *     SETTINGS
     * @param executor runs the reader, and the writes that it causes
     * @param onTooManyPings runs if the server closes the connection because of keepalive pings
     * @throws IOException if no address of the host accepts the connection in time, the TLS
     *     handshake fails, or the server does not speak HTTP/2
     */
    static GrpcClientConnection open(
            ClientEndpoint endpoint,
            int attempt,
            TlsSockets tls,
            Duration timeout,
            GrpcClientSettings settings,
            Executor executor,
            ScheduledExecutorService timer,
            Runnable onTooManyPings)
            throws IOException {
        int timeoutMillis = Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE);
        Socket rawSocket =
                endpoint.unixSocket().isPresent()
                        ? ChannelSocket.connect(endpoint.unixSocket().get(), timeoutMillis)
                        : connectTcp(endpoint, attempt, timeoutMillis);
        try {
            rawSocket.setSoTimeout(timeoutMillis);
            var socket =
                    new SocketConnection(
                            rawSocket, endpoint.tls() ? tls.wrap(rawSocket, endpoint) : rawSocket);
            rawSocket.setSoTimeout(0);
            CompletableFuture<Void> settingsReceived = new CompletableFuture<>();
            GrpcClientConnection connection =
                    new GrpcClientConnection(
                            socket,
                            settings,
                            endpoint.authority(),
                            endpoint.tls(),
                            executor,
                            timer,
                            Deadline.getSystemTicker(),
                            new Events(endpoint, tls, settingsReceived, onTooManyPings));
            try {
                executor.execute(() -> socket.readLoop(connection));
            } catch (RuntimeException | Error e) {
                connection.failed(e);
                throw e;
            }
            connection.flush();
            awaitSettings(settingsReceived, timeout, connection);
            return connection;
        } catch (IOException | RuntimeException | Error e) {
            rawSocket.close();
            throw e;
        }
    }

    private record Events(
            ClientEndpoint endpoint,
            TlsSockets tls,
            CompletableFuture<Void> settingsReceived,
            Runnable onTooManyPings)
            implements GrpcClientConnection.Listener {
        @Override
        public void onEstablished() {
            settingsReceived.complete(null);
        }

        @Override
        public void onGoAway(String reason) {
            if (reason.endsWith("too_many_pings")) onTooManyPings.run();
        }

        @Override
        public void onClosed(Status reason) {
            settingsReceived.completeExceptionally(
                    ConnectionFailures.fromPreface(
                            endpoint, tls.config(), reason.getDescription()));
        }
    }

    private static void awaitSettings(
            CompletableFuture<Void> settingsReceived,
            Duration timeout,
            GrpcClientConnection connection)
            throws IOException {
        IOException failure;
        try {
            settingsReceived.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            return;
        } catch (TimeoutException e) {
            failure = new IOException("no HTTP/2 SETTINGS within " + timeout.toMillis() + " ms");
        } catch (ExecutionException e) {
            failure = (IOException) requireNonNull(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            failure = new IOException("interrupted");
        }
        connection.disconnected(String.valueOf(failure.getMessage()));
        throw failure;
    }

    private static Socket connectTcp(ClientEndpoint endpoint, int attempt, int timeoutMillis)
            throws IOException {
        List<InetAddress> addresses = new ArrayList<>(HostLookup.addresses(endpoint.host()));
        Collections.rotate(addresses, -attempt);
        IOException firstFailure = null;
        for (InetAddress address : addresses) {
            Socket socket = new Socket();
            try {
                socket.setTcpNoDelay(true);
                socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
                socket.connect(new InetSocketAddress(address, endpoint.port()), timeoutMillis);
                return socket;
            } catch (IOException e) {
                socket.close();
                if (firstFailure == null) {
                    firstFailure = e;
                } else {
                    firstFailure.addSuppressed(e);
                }
            }
        }
        throw firstFailure;
    }

    private void readLoop(GrpcClientConnection connection) {
        try {
            byte[] buffer = new byte[READ_BUFFER_BYTES];
            while (true) {
                int count = in.read(buffer);
                if (count < 0 || !connection.receive(buffer, 0, count)) {
                    break;
                }
                connection.readComplete();
            }
            connection.disconnected("error reading from server: EOF");
        } catch (IOException e) {
            connection.disconnected("error reading from server: " + e.getMessage());
        } catch (RuntimeException | Error e) {
            connection.failed(e);
        } finally {
            close();
        }
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        out.write(bytes, offset, length);
    }

    @Override
    public void close() {
        try {
            // Closes the underlying socket, because closing the TLS socket may block on a
            // concurrent write.
            rawSocket.close();
        } catch (IOException e) {
            // The file descriptor is released even if close fails.
        }
    }
}
