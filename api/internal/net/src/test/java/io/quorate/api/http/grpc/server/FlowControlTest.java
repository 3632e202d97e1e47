package io.quorate.api.http.grpc.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Verifies that a client that obeys flow control never stalls, and that no stream starves another.
 */
final class FlowControlTest {
    private static final int WINDOW_BYTES = 65_535;
    private static final int FRAME_BYTES = 16_384;
    private static final GrpcServerSettings SETTINGS =
            GrpcServerSettings.DEFAULTS
                    .withMaxMessageBytes(1 << 20)
                    .withBuffers(WINDOW_BYTES, 4L << 20, WINDOW_BYTES, 20_000);

    private final TestService service = new TestService();
    private final RawHttp2Client client = RawHttp2Client.connect(SETTINGS, service.definition());

    private void sendEchoRequest(int stream, int messageBytes, String... headers) {
        client.headers(stream, TestService.ECHO, headers);
        byte[] message = RawHttp2Client.lengthPrefixed(new byte[messageBytes]);
        for (int position = 0; position < message.length; position += FRAME_BYTES) {
            int end = Math.min(message.length, position + FRAME_BYTES);
            client.data(stream, Arrays.copyOfRange(message, position, end), end == message.length);
        }
        client.send();
    }

    private int takeWindowIncrementSum(int stream) {
        return client.takeFrames().stream()
                .filter(f -> f.type() == Http2Frames.WINDOW_UPDATE && f.stream() == stream)
                .mapToInt(f -> f.intAt(0))
                .sum();
    }

    @Test
    void closeIsIgnoredAfterMalformedMessageEndedStream() {
        client.headers(1, TestService.STREAM).send();
        service.call.request(1);
        byte[] message = RawHttp2Client.lengthPrefixed(new byte[1]);
        message[0] = 1; // Sets the compression flag, although the request declares no encoding.
        client.data(1, message, false).send();
        int frameCount = client.takeFrames().size();
        assertTrue(frameCount > 0);

        service.call.close(Status.CANCELLED, new Metadata());

        assertEquals(List.of(), client.takeFrames());
    }

    @Test
    void largeMessagesSharingFramesReleaseTheirReservations() {
        client.headers(1, TestService.STREAM).send();
        service.call.request(100);
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        for (int i = 0; i < 10; i++) {
            messages.writeBytes(RawHttp2Client.lengthPrefixed(new byte[300_000]));
        }
        byte[] allBytes = messages.toByteArray();
        int window = WINDOW_BYTES;
        for (int position = 0; position < allBytes.length; ) {
            int count = Math.min(Math.min(FRAME_BYTES, window), allBytes.length - position);
            assertTrue(count > 0, "stalled after " + position + " bytes");
            client.data(1, Arrays.copyOfRange(allBytes, position, position + count), false).send();
            position += count;
            window += takeWindowIncrementSum(1) - count;
        }
        assertEquals(10, service.events.stream().filter("message 300000"::equals).count());
    }

    @Test
    void windowUpdateIsSentWhenHandlerRequestsOutsideCallback() {
        client.headers(1, TestService.STREAM).send();
        byte[] message = RawHttp2Client.lengthPrefixed(new byte[100_000]);
        client.data(1, Arrays.copyOf(message, FRAME_BYTES), false)
                .data(1, new byte[FRAME_BYTES], false)
                .send();
        assertEquals(0, takeWindowIncrementSum(1));
        service.call.request(1);
        client.runTasks();
        assertEquals(message.length, takeWindowIncrementSum(1));
    }

    @Test
    void streamsAlternateWhenTheConnectionWindowOpensInSmallSteps() {
        sendEchoRequest(1, WINDOW_BYTES - 5);
        client.headers(3, TestService.ECHO)
                .data(3, RawHttp2Client.lengthPrefixed(new byte[5_000]), true);
        client.headers(5, TestService.ECHO)
                .data(5, RawHttp2Client.lengthPrefixed(new byte[5_000]), true);
        client.send();
        client.takeFrames();
        List<Integer> servedStreams = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            client.bytes(Http2Frames.windowUpdate(0, 100)).send();
            servedStreams.add(client.singleFrame(client.takeFrames(), Http2Frames.DATA).stream());
        }
        assertEquals(List.of(3, 5, 3, 5), servedStreams);
    }

    @Test
    void expiredResponseThatWaitsForTheWindowDoesNotBlockLaterRequests() {
        sendEchoRequest(1, WINDOW_BYTES - 5);
        sendEchoRequest(3, 30_000, "grpc-timeout", "1S");
        client.takeFrames();
        client.advanceTime(1, TimeUnit.SECONDS);
        var trailers = client.singleFrame(client.takeFrames(), Http2Frames.HEADERS);
        assertEquals("4", RawHttp2Client.headerValue(trailers.payload(), "grpc-status"));
        assertEquals(0, client.connection.writer().pendingBytes());
        assertEquals(0, client.connection.activeCallCount());
        sendEchoRequest(5, 7);
        assertTrue(service.events.contains("echo 7"), service.events::toString);
    }

    @Test
    void decodedHeaderListsCountAgainstTheConnectionLimit() {
        String value = "v".repeat(16_000);
        int refusedCount = 0;
        for (int stream = 1; stream < 600; stream += 2) {
            client.headers(stream, TestService.STREAM, "x", value).send();
            refusedCount +=
                    (int)
                            client.takeFrames().stream()
                                    .filter(f -> f.type() == Http2Frames.RST_STREAM)
                                    .count();
        }
        assertTrue(client.connection.activeCallCount() * 16_000L <= SETTINGS.inboundBufferBytes());
        assertEquals(300, refusedCount + client.connection.activeCallCount());
        client.frame(Http2Frames.RST_STREAM, 0, 1, new byte[4]);
        client.headers(601, TestService.STREAM, "x", value).send();
        assertEquals(List.of(), client.takeFrames(), "closing a stream must free capacity");
    }

    @Test
    void repeatedInitialWindowSettingsCountAsFlood() {
        int[] entries = new int[2 * 2_000];
        for (int i = 0; i < entries.length; i += 2) {
            entries[i] = Http2Frames.SETTING_INITIAL_WINDOW_SIZE;
        }
        for (int i = 0; i < 6; i++) client.bytes(Http2Frames.settings(entries));
        assertFalse(client.send());
        var goAway = client.singleFrame(client.takeFrames(), Http2Frames.GOAWAY);
        assertEquals(Http2ErrorCode.ENHANCE_YOUR_CALM, goAway.errorCode());
    }
}
