package io.quorate.gateway;

import io.quorate.cli.terminal.Terminal;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;

/**
 * The training run for the gateway's AOT cache. {@code QUORATE_AOT=record bin/etcd gateway} starts
 * it.
 */
public final class Warmup {
    private static final int ROUNDS = 2_000;
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private Warmup() {}

    /** Starts a gateway in this process and relays bytes to an echo server and back. */
    public static void main(String[] arguments) throws Exception {
        int port;
        try (ServerSocket portProbe = new ServerSocket(0, 1, LOOPBACK)) {
            port = portProbe.getLocalPort();
        }
        try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
            List<String> args =
                    List.of(
                            "gateway",
                            "start",
                            "--listen-addr=127.0.0.1:" + port,
                            "--endpoints=127.0.0.1:" + server.getLocalPort());
            Terminal silentTerminal =
                    new Terminal(
                            InputStream.nullInputStream(),
                            OutputStream.nullOutputStream(),
                            OutputStream.nullOutputStream());
            Thread gatewayThread =
                    Thread.ofPlatform()
                            .start(() -> Main.program(silentTerminal, System.getenv()).run(args));
            Thread.ofPlatform().daemon().start(() -> echo(server));
            try (Socket client = connectWithRetry(port, gatewayThread)) {
                for (int round = 0; round < ROUNDS; round++) {
                    client.getOutputStream().write(round);
                    client.getInputStream().read();
                }
            }
            gatewayThread.interrupt();
            gatewayThread.join();
        }
    }

    private static Socket connectWithRetry(int port, Thread gatewayThread) throws IOException {
        while (true) {
            try {
                return new Socket(LOOPBACK, port);
            } catch (ConnectException e) {
                if (!gatewayThread.isAlive()) throw e;
            }
        }
    }

    private static void echo(ServerSocket server) {
        try (Socket socket = server.accept()) {
            socket.getInputStream().transferTo(socket.getOutputStream());
        } catch (IOException e) {
            // The client has disconnected.
        }
    }
}
