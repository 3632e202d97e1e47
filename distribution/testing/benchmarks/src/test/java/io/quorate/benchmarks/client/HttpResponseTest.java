package io.quorate.benchmarks.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

final class HttpResponseTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "HTTP/1.1 404 Not Found\r\nContent-Type: x\r\nContent-Length: 7\r\n\r\n{\"a\":1}",
                "HTTP/1.1 404 Not Found\r\ncontent-length:7\r\nDate: today\r\n\r\n{\"a\":1}",
                "HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n"
                        + "5\r\n{\"a\":\r\n2\r\n1}\r\n0\r\n\r\n"
            })
    void responseIsCompleteOnlyAfterLastByte(String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        for (int length = 0; length < bytes.length; length++) {
            assertEquals(Optional.empty(), HttpResponse.parse(bytes, length), "after " + length);
        }
        HttpResponse response = HttpResponse.parse(bytes, bytes.length).orElseThrow();
        assertEquals(404, response.status());
        assertEquals("{\"a\":1}", new String(response.body(), StandardCharsets.US_ASCII));
    }
}
