package io.quorate.plugin.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/** A server that sends prepared responses, and the settings to reach it. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class ScriptedServerFixture {
    @TempDir Path directory;

    final Map<String, String> settings = new HashMap<>();
    final List<String> requests = new CopyOnWriteArrayList<>();
    ServerSocket listener;

    @BeforeEach
    void listen() throws IOException {
        listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Path credentials = directory.resolve("credentials");
        Files.writeString(credentials, SeaweedFs.credentials("secret"));
        settings.put("endpoint", "http://localhost:" + listener.getLocalPort());
        settings.put("credentials-file", credentials.toString());
    }

    @AfterEach
    void stop() throws IOException {
        listener.close();
    }

    static String response(int status, String body) {
        return response(status, body.length(), body);
    }

    static String response(int status, long length, String body) {
        return "HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(status, length, body);
    }

    /** Answers one request per connection with the next response, and repeats the last one. */
    void serve(String... responses) {
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    for (int i = 0; !listener.isClosed(); i++) {
                        try (Socket socket = listener.accept()) {
                            var in =
                                    new BufferedReader(
                                            new InputStreamReader(socket.getInputStream(), UTF_8));
                            var head = new StringBuilder();
                            for (String line; (line = in.readLine()) != null && !line.isEmpty(); ) {
                                head.append(line).append('\n');
                            }
                            requests.add(head.toString());
                            String response = responses[Math.min(i, responses.length - 1)];
                            socket.getOutputStream().write(response.getBytes(UTF_8));
                            socket.shutdownOutput();
                            in.skip(Long.MAX_VALUE);
                        } catch (IOException e) {
                            // The client or the test has closed the socket.
                        }
                    }
                });
    }
}
