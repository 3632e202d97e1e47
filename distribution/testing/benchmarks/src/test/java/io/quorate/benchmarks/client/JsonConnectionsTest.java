package io.quorate.benchmarks.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.quorate.api.proto.RangeRequest;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

final class JsonConnectionsTest {
    private static final byte[] REQUEST =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("foo")).build().toByteArray();

    /** Responds to the first request on one connection and returns that request. */
    private static CompletableFuture<String> serveOnce(ServerSocket server, String response) {
        return CompletableFuture.supplyAsync(() -> {
            try (Socket client = server.accept()) {
                InputStream in = client.getInputStream();
                StringBuilder request = new StringBuilder();
                while (request.indexOf("}") < 0) request.append((char) in.read());
                client.getOutputStream().write(response.getBytes(StandardCharsets.US_ASCII));
                return request.toString();
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    @Test
    void requestIsSentAsJsonToGatewayPath() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var request = serveOnce(server, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}");
            try (var connections = new JsonConnections(List.of(server.getLocalPort()), 1)) {
                byte[] response =
                        Rpcs.callAsync(connections.channelFor(0), Rpcs.RANGE, REQUEST).join();
                assertEquals("{}", new String(response, StandardCharsets.US_ASCII));
            }
            List<String> lines = request.join().lines().toList();
            assertEquals("POST /v3/kv/range HTTP/1.1", lines.getFirst());
            assertEquals("{\"key\":\"Zm9v\"}", lines.getLast());
        }
    }

    @Test
    void errorResponseCarriesServerMessage() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            serveOnce(
                    server,
                    "HTTP/1.1 429 Too Many Requests\r\nContent-Length: 28\r\n\r\n"
                            + "{\"code\":8,\"message\":\"later\"}");
            try (var connections = new JsonConnections(List.of(server.getLocalPort()), 1)) {
                var call = Rpcs.callAsync(connections.channelFor(0), Rpcs.RANGE, REQUEST);
                var thrown = assertThrows(CompletionException.class, call::join);
                assertEquals("later", Status.fromThrowable(thrown).getDescription());
            }
        }
    }
}
