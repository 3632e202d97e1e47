package io.quorate.gateway;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.terminal.Terminal;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;

@Timeout(60)
class GatewayTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final BlockingQueue<String> logLines = new LinkedBlockingQueue<>();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable closeable : resources.reversed()) closeable.close();
    }

    /**
     * Each stream exceeds all socket and relay buffers, and the readers start late, which forces
     * backpressure.
     */
    @Test
    @Tag("GT-09")
    void relaysLargeStreamsInBothDirectionsConcurrently() throws Exception {
        ServerSocket server = startServer(0);
        Socket client = connect(startGateway(Duration.ofMinutes(1), server.getLocalPort()));
        Socket serverConnection = accept(server);
        byte[] upstreamBytes = new byte[20 << 20];
        byte[] downstreamBytes = new byte[20 << 20];
        new Random(1).nextBytes(upstreamBytes);
        new Random(2).nextBytes(downstreamBytes);
        CompletableFuture<Void> clientSend = sendAndHalfClose(client, upstreamBytes);
        CompletableFuture<Void> serverSend = sendAndHalfClose(serverConnection, downstreamBytes);
        assertArrayEquals(upstreamBytes, serverConnection.getInputStream().readAllBytes());
        assertArrayEquals(downstreamBytes, client.getInputStream().readAllBytes());
        clientSend.get();
        serverSend.get();
    }

    private static CompletableFuture<Void> sendAndHalfClose(Socket socket, byte[] bytes) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        socket.getOutputStream().write(bytes);
                        socket.shutdownOutput();
                    } catch (IOException e) {
                        throw new AssertionError(e);
                    }
                },
                task -> Thread.ofVirtual().start(task));
    }

    @Test
    void halfClosedClientStillReceivesResponse() throws Exception {
        ServerSocket server = startServer(0);
        Socket client = connect(startGateway(Duration.ofMinutes(1), server.getLocalPort()));
        client.getOutputStream().write("request".getBytes(StandardCharsets.US_ASCII));
        client.shutdownOutput();
        Socket serverConnection = accept(server);
        byte[] request = serverConnection.getInputStream().readAllBytes();
        serverConnection.getOutputStream().write(request);
        serverConnection.close();
        assertArrayEquals(request, client.getInputStream().readAllBytes());
    }

    @Test
    @Tag("GT-04")
    @Tag("GT-05")
    @Tag("GT-06")
    @Tag("SD-46")
    @Tag("SD-61")
    void failedEndpointIsDeactivatedAndReactivated() throws Exception {
        ServerSocket healthyServer = startServer(0);
        // Refuses connections, and keeps other processes from taking the port.
        Socket reservation = new Socket();
        resources.add(reservation);
        reservation.bind(new InetSocketAddress(LOOPBACK, 0));
        int port = reservation.getLocalPort();
        Gateway gateway = startGateway(Duration.ofMillis(1), port, healthyServer.getLocalPort());
        assertEquals(
                "\"msg\":\"ready to proxy client requests\",\"endpoints\":"
                        + "[\"127.0.0.1:%d\",\"127.0.0.1:%d\"]}"
                                .formatted(port, healthyServer.getLocalPort()),
                awaitLogLine("ready to proxy"));
        connect(gateway);
        accept(healthyServer);
        assertTrue(
                awaitLogLine("deactivated").contains("127.0.0.1:" + port),
                "the failed endpoint is deactivated");
        reservation.close();
        ServerSocket restartedServer = startServer(port);
        assertTrue(
                awaitLogLine("\"activated\"").contains("127.0.0.1:" + port),
                "the restarted endpoint is reactivated");
        restartedServer.close();
        healthyServer.close();
        assertEquals(-1, connect(gateway).getInputStream().read());
    }

    @Test
    void clientConnectionClosesWhenServerResets() throws Exception {
        ServerSocket server = startServer(0);
        Socket client = connect(startGateway(Duration.ofMinutes(1), server.getLocalPort()));
        Socket serverConnection = accept(server);
        serverConnection.setSoLinger(true, 0);
        serverConnection.close();
        assertEquals(-1, client.getInputStream().read());
    }

    private ServerSocket startServer(int port) throws IOException {
        ServerSocket server = new ServerSocket();
        server.setReuseAddress(true);
        server.bind(new InetSocketAddress(LOOPBACK, port));
        resources.add(server);
        return server;
    }

    private Socket accept(ServerSocket server) throws IOException {
        Socket serverConnection = server.accept();
        resources.add(serverConnection);
        return serverConnection;
    }

    private Socket connect(Gateway gateway) throws IOException {
        Socket socket = new Socket(LOOPBACK, gateway.address().getPort());
        resources.add(socket);
        return socket;
    }

    private Gateway startGateway(Duration retryDelay, int... ports) throws IOException {
        List<MemberEndpoint> endpoints =
                Arrays.stream(ports)
                        .mapToObj(port -> new MemberEndpoint(0, 0, "127.0.0.1", port))
                        .toList();
        GatewayLog gatewayLog =
                new GatewayLog(
                        new Terminal(
                                InputStream.nullInputStream(),
                                OutputStream.nullOutputStream(),
                                new LogCapture()));
        Gateway gateway =
                Gateway.start(
                        new InetSocketAddress(LOOPBACK, 0), endpoints, retryDelay, gatewayLog);
        resources.add(gateway);
        return gateway;
    }

    /**
     * Waits for a log line that contains the text, and returns it from the {@code msg} field
     * onward.
     */
    private String awaitLogLine(String expected) throws InterruptedException {
        while (true) {
            String line = logLines.take();
            if (line.contains(expected)) return line.substring(line.indexOf("\"msg\"")).strip();
        }
    }

    private final class LogCapture extends ByteArrayOutputStream {
        @Override
        public void write(byte[] line) {
            logLines.add(new String(line, StandardCharsets.UTF_8));
        }
    }
}
