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

/** An HTTP server with an answer for each line that a test expects. */
final class CannedServer implements AutoCloseable {
    private final ServerSocket socket;
    private final Map<String, String> answers = Collections.synchronizedMap(new LinkedHashMap<>());
    private volatile Runnable onPut = () -> {};

    CannedServer() throws IOException {
        socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(this::serve);
    }

    String url() {
        return "http://127.0.0.1:" + socket.getLocalPort();
    }

    /**
     * @param line method, target and body, with blanks between
     * @param answer status and any headers, separated by CRLF; then LF and the body
     */
    CannedServer answer(String line, String answer) {
        answers.put(line, answer);
        return this;
    }

    /** What happens when something is put, before that is answered. */
    void onPut(Runnable change) {
        onPut = change;
    }

    private void serve() {
        while (!socket.isClosed()) {
            try (Socket client = socket.accept()) {
                String line = read(client);
                if (line.startsWith("PUT")) onPut.run();
                String answer = answers.getOrDefault(line, "404 Not Found\nno answer for " + line);
                int end = answer.replace("\r\n", "  ").indexOf('\n');
                String body = answer.substring(end + 1);
                client.getOutputStream()
                        .write(
                                "HTTP/1.1 %s\r\nX-Etcd-Index: 9\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                                        .formatted(answer.substring(0, end), body.length(), body)
                                        .getBytes(StandardCharsets.US_ASCII));
            } catch (IOException e) {
                // The client went away, or the test has ended.
            }
        }
    }

    private static String read(Socket client) throws IOException {
        BufferedReader in =
                new BufferedReader(
                        new InputStreamReader(client.getInputStream(), StandardCharsets.US_ASCII));
        String line = in.readLine().replace(" HTTP/1.1", "");
        int length = 0;
        for (String head = in.readLine(); !head.isEmpty(); head = in.readLine()) {
            if (head.toLowerCase().startsWith("content-length: ")) {
                length = Integer.parseInt(head.substring(16));
            }
        }
        char[] body = new char[length];
        for (int at = 0; at < length; ) at += in.read(body, at, length - at);
        return (line + " " + new String(body)).strip();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
