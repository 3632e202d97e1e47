package io.quorate.etcdctl.v2;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/**
 * An HTTP server that sends scripted raw responses. An empty response closes the connection, like a
 * member that shuts down.
 */
final class FakeMember implements AutoCloseable {
    private final ServerSocket listener;
    private final UnaryOperator<String> responder;
    private final List<String> requests = new CopyOnWriteArrayList<>();

    /**
     * Starts the server.
     *
     * @param responder maps a request line, without the HTTP version, to the raw response
     */
    FakeMember(UnaryOperator<String> responder) {
        this.responder = responder;
        try {
            listener = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Thread.ofVirtual().start(this::acceptConnections);
    }

    /** Returns a complete 200 response with this body. */
    static String okResponse(String body) {
        int length = body.getBytes(StandardCharsets.UTF_8).length;
        return "HTTP/1.1 200 OK\r\nX-Etcd-Index: 9\r\nContent-Length: "
                + length
                + "\r\n\r\n"
                + body;
    }

    String url() {
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    /** Returns the received request lines, each followed by a space and its body, if any. */
    List<String> requests() {
        return requests;
    }

    private void acceptConnections() {
        try {
            while (true) {
                try (Socket socket = listener.accept()) {
                    respond(socket);
                }
            }
        } catch (IOException closed) {
            return;
        }
    }

    private void respond(Socket socket) throws IOException {
        var in =
                new BufferedReader(
                        new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
        String requestLine = in.readLine();
        int length = 0;
        for (String line = in.readLine(); !line.isEmpty(); line = in.readLine()) {
            if (line.startsWith("Content-Length: ")) length = Integer.parseInt(line.substring(16));
        }
        char[] body = new char[length];
        for (int charsRead = 0; charsRead < length; ) {
            charsRead += in.read(body, charsRead, length - charsRead);
        }
        String request = requestLine.replace(" HTTP/1.1", "");
        requests.add((request + " " + new String(body)).strip());
        socket.getOutputStream().write(responder.apply(request).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
