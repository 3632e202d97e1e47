package io.quorate.discovery.token;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/** An HTTP server that returns a predefined response for each expected request. */
final class StubHttpServer implements AutoCloseable {
    private final ServerSocket socket;
    private final Map<String, String> responses =
            Collections.synchronizedMap(new LinkedHashMap<>());
    private volatile Runnable putAction = () -> {};

    StubHttpServer() throws IOException {
        socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(this::acceptLoop);
    }

    String url() {
        return "http://127.0.0.1:" + socket.getLocalPort();
    }

    /**
     * Sets the response to a request.
     *
     * @param request the method, target and body, separated by spaces
     * @param response the status and any headers, separated by CRLF, followed by LF and the body
     */
    StubHttpServer stub(String request, String response) {
        responses.put(request, response);
        return this;
    }

    /** Sets an action that runs on each PUT, before the response is sent. */
    void onPut(Runnable action) {
        putAction = action;
    }

    private void acceptLoop() {
        while (!socket.isClosed()) {
            try (Socket client = socket.accept()) {
                String request = readRequest(client);
                if (request.startsWith("PUT")) putAction.run();
                String response =
                        responses.getOrDefault(request, "404 Not Found\nno stub for " + request);
                int headersEnd = response.replace("\r\n", "  ").indexOf('\n');
                String body = response.substring(headersEnd + 1);
                client.getOutputStream()
                        .write(
                                "HTTP/1.1 %s\r\nX-Etcd-Index: 9\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                                        .formatted(
                                                response.substring(0, headersEnd),
                                                body.length(),
                                                body)
                                        .getBytes(StandardCharsets.US_ASCII));
            } catch (IOException e) {
                // The client disconnected, or the test has ended.
            }
        }
    }

    private static String readRequest(Socket client) throws IOException {
        BufferedReader in =
                new BufferedReader(
                        new InputStreamReader(client.getInputStream(), StandardCharsets.US_ASCII));
        String request = in.readLine().replace(" HTTP/1.1", "");
        int contentLength = 0;
        for (String header = in.readLine(); !header.isEmpty(); header = in.readLine()) {
            if (header.toLowerCase().startsWith("content-length: ")) {
                contentLength = Integer.parseInt(header.substring(16));
            }
        }
        char[] body = new char[contentLength];
        for (int position = 0; position < contentLength; ) {
            position += in.read(body, position, contentLength - position);
        }
        return (request + " " + new String(body)).strip();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
