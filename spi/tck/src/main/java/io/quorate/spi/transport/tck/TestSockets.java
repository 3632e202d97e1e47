package io.quorate.spi.transport.tck;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** Plain loopback sockets, for the tests in which the other side is not a transport. */
final class TestSockets {
    private TestSockets() {}

    static void write(Socket socket, byte[] bytes) throws IOException {
        OutputStream out = socket.getOutputStream();
        out.write(bytes);
        out.flush();
    }

    static boolean isClosedByPeer(Socket socket) {
        try (InputStream in = socket.getInputStream()) {
            while (in.read() >= 0) continue;
            return true;
        } catch (SocketTimeoutException e) {
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    static void respondWithBadRequest(ServerSocket httpServer) {
        while (!httpServer.isClosed()) {
            try (Socket socket = httpServer.accept()) {
                socket.getInputStream().read();
                write(
                        socket,
                        "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"
                                .getBytes(StandardCharsets.US_ASCII));
            } catch (IOException e) {
                // Continues with the next connection.
            }
        }
    }

    /** Returns a socket whose local port refuses connections and is taken until it is closed. */
    static Socket reservePort() throws IOException {
        Socket socket = new Socket();
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return socket;
    }

    static String url(InetSocketAddress address) {
        return "http://localhost:" + address.getPort();
    }

    /** An HTTP fallback that returns its input. */
    static void echo(InputStream in, OutputStream out) throws IOException {
        byte[] buffer = new byte[256];
        for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
            out.write(buffer, 0, length);
            out.flush();
        }
    }

    /** Sends an HTTP request, and returns whether {@link #echo} has served it in time. */
    static boolean isEchoed(Socket socket, long timeoutSeconds) {
        byte[] request =
                "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n"
                        .getBytes(StandardCharsets.US_ASCII);
        try {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(timeoutSeconds));
            write(socket, request);
            return Arrays.equals(request, socket.getInputStream().readNBytes(request.length));
        } catch (IOException e) {
            return false;
        }
    }
}
