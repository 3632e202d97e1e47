package io.quorate.api.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Metadata;
import io.grpc.Status;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A client that obeys flow control never stalls, and no stream starves another. */
final class FlowControlTest {
    private static final int WINDOW = 65_535;
    private static final int FRAME = 16_384;
    private static final ConnectionSettings SETTINGS =
            ConnectionSettings.DEFAULTS
                    .withMaxMessageBytes(1 << 20)
                    .withBuffers(WINDOW, 4L << 20, WINDOW, 20_000);

    private final TestService service = new TestService();
    private final TestClient client = TestClient.connected(SETTINGS, service.definition());

    private void echo(int stream, int bytes, String... headers) {
        client.headers(stream, TestService.ECHO, headers);
        byte[] message = TestClient.message(new byte[bytes]);
        for (int at = 0; at < message.length; at += FRAME) {
            int end = Math.min(message.length, at + FRAME);
            client.data(stream, Arrays.copyOfRange(message, at, end), end == message.length);
        }
        client.send();
    }

    private int credit(int stream) {
        return client.frames().stream()
                .filter(f -> f.type() == Frames.WINDOW_UPDATE && f.stream() == stream)
                .mapToInt(f -> f.intAt(0))
                .sum();
    }

    @Test
    void handlerMayStillCloseAStreamThatAMalformedMessageEnded() {
        client.headers(1, TestService.STREAM).send();
        service.call.request(1);
        byte[] message = TestClient.message(new byte[1]);
        message[0] = 1; // Compressed, although the request names no encoding.
        client.data(1, message, false).send();
        int frames = client.frames().size();
        assertTrue(frames > 0);

        service.call.close(Status.CANCELLED, new Metadata());

        assertEquals(List.of(), client.frames());
    }

    @Test
    void largeMessagesThatShareFramesReturnTheirReservations() {
        client.headers(1, TestService.STREAM).send();
        service.call.request(100);
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        for (int i = 0; i < 10; i++) messages.writeBytes(TestClient.message(new byte[300_000]));
        byte[] all = messages.toByteArray();
        int window = WINDOW;
        for (int at = 0; at < all.length; ) {
            int count = Math.min(Math.min(FRAME, window), all.length - at);
            assertTrue(count > 0, "stalled after " + at + " bytes");
            client.data(1, Arrays.copyOfRange(all, at, at + count), false).send();
            at += count;
            window += credit(1) - count;
        }
        assertEquals(10, service.events.stream().filter("message 300000"::equals).count());
    }

    @Test
    void creditIsSentWhenTheHandlerRequestsOutsideACallback() {
        client.headers(1, TestService.STREAM).send();
        byte[] message = TestClient.message(new byte[100_000]);
        client.data(1, Arrays.copyOf(message, FRAME), false).data(1, new byte[FRAME], false).send();
        assertEquals(0, credit(1));
        service.call.request(1);
        client.runTasks();
        assertEquals(2 * FRAME, credit(1));
    }

    @Test
    void streamsAlternateWhenTheConnectionWindowOpensInSmallSteps() {
        echo(1, WINDOW - 5);
        client.headers(3, TestService.ECHO).data(3, TestClient.message(new byte[5_000]), true);
        client.headers(5, TestService.ECHO).data(5, TestClient.message(new byte[5_000]), true);
        client.send();
        client.frames();
        List<Integer> served = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            client.bytes(Frames.windowUpdate(0, 100)).send();
            served.add(client.only(client.frames(), Frames.DATA).stream());
        }
        assertEquals(List.of(3, 5, 3, 5), served);
    }

    @Test
    void expiredResponseThatWaitsForTheWindowDoesNotBlockLaterRequests() {
        echo(1, WINDOW - 5);
        echo(3, 30_000, "grpc-timeout", "1S");
        client.frames();
        client.pass(1, TimeUnit.SECONDS);
        var trailers = client.only(client.frames(), Frames.HEADERS);
        assertEquals("4", TestClient.field(trailers.payload(), "grpc-status"));
        assertEquals(0, client.connection.outbound().pendingBytes());
        assertEquals(0, client.connection.openCalls());
        echo(5, 7);
        assertTrue(service.events.contains("echo 7"), service.events::toString);
    }

    @Test
    void decodedHeaderListsCountAgainstTheConnectionLimit() {
        String value = "v".repeat(16_000);
        int refused = 0;
        for (int stream = 1; stream < 600; stream += 2) {
            client.headers(stream, TestService.STREAM, "x", value).send();
            refused +=
                    (int)
                            client.frames().stream()
                                    .filter(f -> f.type() == Frames.RST_STREAM)
                                    .count();
        }
        assertTrue(client.connection.openCalls() * 16_000L <= SETTINGS.inboundBufferBytes());
        assertEquals(300, refused + client.connection.openCalls());
        client.frame(Frames.RST_STREAM, 0, 1, new byte[4]);
        client.headers(601, TestService.STREAM, "x", value).send();
        assertEquals(List.of(), client.frames(), "a closed stream makes room");
    }

    @Test
    void repeatedInitialWindowsInFewFramesAreAFlood() {
        int[] entries = new int[2 * 2_000];
        for (int i = 0; i < entries.length; i += 2) entries[i] = Frames.SETTING_INITIAL_WINDOW_SIZE;
        for (int i = 0; i < 6; i++) client.bytes(Frames.settings(entries));
        assertFalse(client.send());
        var goAway = client.only(client.frames(), Frames.GOAWAY);
        assertEquals(ErrorCode.ENHANCE_YOUR_CALM, goAway.errorCode());
    }
}
