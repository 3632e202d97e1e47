package io.quorate.engine.tracing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.opentelemetry.sdk.common.export.GrpcResponse;
import io.opentelemetry.sdk.common.export.GrpcStatusCode;
import io.opentelemetry.sdk.common.export.MessageWriter;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;

class CollectorClientTest {
    /** SETTINGS and WINDOW_UPDATE frames that open both flow-control windows to about 1 GiB. */
    private static final byte[] LARGE_WINDOWS =
            HexFormat.of()
                    .parseHex("000006040000000000000440000000" + "00000408000000000040000000");

    @ParameterizedTest
    @CsvSource({
        "collector:4317, collector:4317",
        "dns:///collector:4317, collector:4317",
        "0.0.0.0:4317, localhost:4317",
        "[::]:4317, localhost:4317",
        ":4317, localhost:4317",
        "[::1]:4317, [::1]:4317",
        "unix:///run/otel.sock, unix:///run/otel.sock"
    })
    void acceptsTheTargetsOfGoClients(String target, String endpoint) {
        assertEquals(endpoint, CollectorClient.toEndpoint(target));
    }

    @Test
    @Timeout(60)
    @Tag("ci")
    void collectorThatStopsReadingIsDisconnected() throws IOException {
        try (var listener = new ServerSocket()) {
            listener.setReceiveBufferSize(4096);
            listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            var client =
                    new CollectorClient(
                            "127.0.0.1:" + listener.getLocalPort(), Duration.ofSeconds(5));
            var response = new CompletableFuture<GrpcResponse>();
            Thread.startVirtualThread(() ->
                    client.send(
                            zeros(4 << 20), response::complete, response::completeExceptionally));
            try (Socket collector = listener.accept()) {
                collector.getOutputStream().write(LARGE_WINDOWS);
                assertEquals(GrpcStatusCode.DEADLINE_EXCEEDED, response.join().getStatusCode());
                // Returns only if the client has closed the connection.
                collector.getInputStream().transferTo(OutputStream.nullOutputStream());
            }
            client.close();
        }
    }

    private static MessageWriter zeros(int length) {
        return new MessageWriter() {
            @Override
            public void writeMessage(OutputStream out) throws IOException {
                out.write(new byte[length]);
            }

            @Override
            public int getContentLength() {
                return length;
            }
        };
    }
}
