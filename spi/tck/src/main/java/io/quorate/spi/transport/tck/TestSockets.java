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
}
