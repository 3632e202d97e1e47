package io.quorate.api.http.grpc.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.hpack.HeaderBlockBuilder;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.ServerMemory;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Tests the server connection at the frame level, without sockets, threads or real time. */
final class GrpcServerConnectionTest {
    private static final GrpcServerSettings SETTINGS =
            GrpcServerSettings.DEFAULTS.withMaxMessageBytes(1 << 20);

    private final TestService service = new TestService();

    private RawHttp2Client connect(GrpcServerSettings settings) {
        return RawHttp2Client.connect(settings, service.definition());
    }

    private RawHttp2Client connect() {
        return connect(SETTINGS);
    }

    private static void assertGoAway(RawHttp2Client client, Http2ErrorCode code, int lastStream) {
        var goAway = client.singleFrame(client.takeFrames(), Http2Frames.GOAWAY);
        assertEquals(code, goAway.errorCode(), goAway::debugData);
        assertEquals(lastStream, goAway.intAt(0));
        assertTrue(client.sink.closed);
    }

    private static String grpcStatus(List<RawHttp2Client.Frame> frames) {
        var trailers =
                frames.stream()
                        .filter(f -> f.type() == Http2Frames.HEADERS && f.endStream())
                        .toList()
                        .getLast();
        return RawHttp2Client.headerValue(trailers.payload(), "grpc-status");
    }

    // ---- Responses

    @Test
    void unaryResponseIsSentInOneWrite() {
        RawHttp2Client client = connect();
        int writesBefore = client.sink.writeCount;
        client.headers(1, TestService.ECHO)
                .data(1, RawHttp2Client.lengthPrefixed(new byte[] {1, 2, 3}), true)
                .send();
        var frames = client.takeFrames();
        assertEquals(
                List.of(Http2Frames.HEADERS, Http2Frames.DATA, Http2Frames.HEADERS),
                frames.stream().map(RawHttp2Client.Frame::type).toList());
        assertEquals("200", RawHttp2Client.headerValue(frames.get(0).payload(), ":status"));
        assertArrayEquals(
                RawHttp2Client.lengthPrefixed(new byte[] {1, 2, 3}), frames.get(1).payload());
        assertEquals("0", grpcStatus(frames));
        assertEquals(1, client.sink.writeCount - writesBefore);
        assertEquals(List.of("echo 3", "complete"), service.events);
        assertEquals(0, client.connection.activeCallCount());
        assertEquals(0, client.connection.bufferedBytes());
    }

    @Test
    void streamSendsItsHeadersAndFirstBatchInOneWrite() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM).send();
        int writesBefore = client.sink.writeCount;

        SendBatch.run(() -> {
            service.call.sendHeaders(new Metadata());
            service.call.sendMessage(new byte[3]);
        });

        assertEquals(
                List.of(Http2Frames.HEADERS, Http2Frames.DATA),
                client.takeFrames().stream().map(RawHttp2Client.Frame::type).toList());
        assertEquals(1, client.sink.writeCount - writesBefore);
    }

    @Test
    void unaryCallThatMeetsItsDeadlineTakesOneTask() {
        RawHttp2Client client = connect();
        int tasksBefore = client.taskCount;

        client.headers(1, TestService.ECHO, "grpc-timeout", "5S")
                .data(1, RawHttp2Client.lengthPrefixed(new byte[3]), true)
                .send();

        assertEquals("0", grpcStatus(client.takeFrames()));
        assertEquals(1, client.taskCount - tasksBefore);
    }

    @Test
    void concurrentResponsesAreCoalescedIntoOneWrite() {
        RawHttp2Client client = connect();
        int writesBefore = client.sink.writeCount;
        client.headers(1, TestService.ECHO)
                .data(1, RawHttp2Client.lengthPrefixed(new byte[1]), true)
                .headers(3, TestService.ECHO)
                .data(3, RawHttp2Client.lengthPrefixed(new byte[2]), true)
                .headers(5, TestService.ECHO)
                .data(5, RawHttp2Client.lengthPrefixed(new byte[3]), true)
                .send();
        assertEquals(
                List.of(1, 3, 5),
                client.takeFrames().stream()
                        .filter(RawHttp2Client.Frame::endStream)
                        .map(RawHttp2Client.Frame::stream)
                        .toList());
        assertEquals(1, client.sink.writeCount - writesBefore);
    }

    @Test
    void acceptsInputSplitAtAnyByte() {
        RawHttp2Client client =
                new RawHttp2Client(SETTINGS, HttpHandler.NONE, service.definition());
        byte[] message = new byte[40_000];
        byte[] framedMessage = RawHttp2Client.lengthPrefixed(message);
        client.bytes(Http2Frames.preface())
                .bytes(Http2Frames.settings(4, 1 << 20))
                .headers(1, TestService.ECHO)
                .data(1, Arrays.copyOfRange(framedMessage, 0, 3), false)
                .data(1, Arrays.copyOfRange(framedMessage, 3, 16_387), false)
                .data(1, Arrays.copyOfRange(framedMessage, 16_387, 32_000), false)
                .data(1, Arrays.copyOfRange(framedMessage, 32_000, framedMessage.length), true)
                .sendByteByByte();
        assertEquals("0", grpcStatus(client.takeFrames()));
        assertEquals(List.of("echo 40000", "complete"), service.events);
    }

    @Test
    void severalMessagesMayShareAFrame() {
        RawHttp2Client client = connect();
        ByteArrayOutputStream payload = new ByteArrayOutputStream();
        payload.writeBytes(RawHttp2Client.lengthPrefixed(new byte[7]));
        payload.writeBytes(RawHttp2Client.lengthPrefixed(new byte[0]));
        payload.writeBytes(Arrays.copyOf(RawHttp2Client.lengthPrefixed(new byte[9]), 8));
        client.headers(1, TestService.STREAM).data(1, payload.toByteArray(), false).send();
        service.call.request(10);
        client.runTasks();
        client.data(1, new byte[6], true).send();
        assertEquals(
                List.of("start", "ready", "message 7", "message 0", "message 9", "halfClose"),
                service.events);
    }

    @Test
    void assemblesHeaderBlockFromContinuations() {
        RawHttp2Client client = connect();
        byte[] block = RawHttp2Client.requestHeaderBlock(TestService.ECHO, "x", "y".repeat(200));
        client.frame(Http2Frames.HEADERS, 0, 1, Arrays.copyOfRange(block, 0, 10))
                .frame(Http2Frames.CONTINUATION, 0, 1, Arrays.copyOfRange(block, 10, 20))
                .frame(
                        Http2Frames.CONTINUATION,
                        Http2Frames.FLAG_END_HEADERS,
                        1,
                        Arrays.copyOfRange(block, 20, block.length))
                .data(1, RawHttp2Client.lengthPrefixed(new byte[1]), true)
                .send();
        assertEquals("0", grpcStatus(client.takeFrames()));
    }

    @Test
    void paddingAndPriorityAreSkipped() {
        RawHttp2Client client = connect();
        byte[] block = RawHttp2Client.requestHeaderBlock(TestService.ECHO);
        byte[] paddedHeaders = new byte[6 + block.length + 3];
        paddedHeaders[0] = 3;
        System.arraycopy(block, 0, paddedHeaders, 6, block.length);
        byte[] message = RawHttp2Client.lengthPrefixed(new byte[] {9});
        byte[] paddedData = new byte[1 + message.length + 200];
        paddedData[0] = (byte) 200;
        System.arraycopy(message, 0, paddedData, 1, message.length);
        client.frame(
                        Http2Frames.HEADERS,
                        Http2Frames.FLAG_END_HEADERS
                                | Http2Frames.FLAG_PADDED
                                | Http2Frames.FLAG_PRIORITY,
                        1,
                        paddedHeaders)
                .frame(
                        Http2Frames.DATA,
                        Http2Frames.FLAG_PADDED | Http2Frames.FLAG_END_STREAM,
                        1,
                        paddedData)
                .send();
        assertEquals("0", grpcStatus(client.takeFrames()));
        assertEquals("echo 1", service.events.getFirst());
    }

    @Test
    void longTrailersAreSplitIntoContinuations() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM).send();
        Metadata trailers = new Metadata();
        trailers.put(Metadata.Key.of("long", Metadata.ASCII_STRING_MARSHALLER), "v".repeat(40_000));
        service.call.close(Status.ABORTED, trailers);
        client.runTasks();
        var frames = client.takeFrames();
        assertEquals(
                List.of(
                        Http2Frames.HEADERS,
                        Http2Frames.CONTINUATION,
                        Http2Frames.CONTINUATION,
                        Http2Frames.RST_STREAM),
                frames.stream().map(RawHttp2Client.Frame::type).toList());
        assertEquals(Http2Frames.FLAG_END_STREAM, frames.get(0).flags());
        assertEquals(Http2Frames.FLAG_END_HEADERS, frames.get(2).flags());
        assertEquals(Http2ErrorCode.NO_ERROR, frames.get(3).errorCode());
    }

    // ---- Requests rejected before dispatch

    @Test
    void unknownMethodIsUnimplemented() {
        RawHttp2Client client = connect();
        client.headers(1, "/t.T/Nope")
                .data(1, RawHttp2Client.lengthPrefixed(new byte[1]), true)
                .send();
        var response = client.singleFrame(client.takeFrames(), Http2Frames.HEADERS);
        assertEquals("200", RawHttp2Client.headerValue(response.payload(), ":status"));
        assertEquals("12", RawHttp2Client.headerValue(response.payload(), "grpc-status"));
        assertEquals(
                "unknown method Nope for service t.T",
                RawHttp2Client.headerValue(response.payload(), "grpc-message"));
        client.headers(3, "/x.Y/Z").send();
        assertEquals("12", grpcStatus(client.takeFrames()));
    }

    @Test
    void nonGrpcContentTypeReturns415() {
        RawHttp2Client client = connect();
        byte[] block =
                new HeaderBlockBuilder()
                        .add(":method", "POST")
                        .add(":scheme", "http")
                        .add(":path", TestService.ECHO)
                        .add("content-type", "application/json")
                        .build();
        client.frame(Http2Frames.HEADERS, Http2Frames.FLAG_END_HEADERS, 1, block).send();
        var response = client.singleFrame(client.takeFrames(), Http2Frames.HEADERS);
        assertEquals("415", RawHttp2Client.headerValue(response.payload(), ":status"));
    }

    @Test
    @Tag("GS-04")
    void oversizedMessageIsRejectedAtLengthPrefix() {
        RawHttp2Client client = connect();
        byte[] prefix = new byte[5];
        Http2Frames.putInt(prefix, 1, (1 << 20) + 1);
        client.headers(1, TestService.ECHO).data(1, prefix, false).send();
        var frames = client.takeFrames();
        var trailers = client.singleFrame(frames, Http2Frames.HEADERS);
        assertEquals("8", RawHttp2Client.headerValue(trailers.payload(), "grpc-status"));
        assertEquals(
                "grpc: received message larger than max (1048577 vs. 1048576)",
                RawHttp2Client.headerValue(trailers.payload(), "grpc-message"));
        assertEquals(
                Http2ErrorCode.NO_ERROR,
                client.singleFrame(frames, Http2Frames.RST_STREAM).errorCode());
    }

    @Test
    void compressedFlagWithoutEncodingIsInternalError() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.ECHO).data(1, new byte[] {1, 0, 0, 0, 1, 7}, true).send();
        assertEquals("13", grpcStatus(client.takeFrames()));
    }

    @Test
    void truncatedMessageIsInternalError() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.ECHO).data(1, new byte[] {0, 0, 0, 0, 9, 1}, true).send();
        assertEquals("13", grpcStatus(client.takeFrames()));
    }

    // ---- Flow control

    @Test
    void responseWaitsForFlowControlWindow() {
        RawHttp2Client client =
                new RawHttp2Client(SETTINGS, HttpHandler.NONE, service.definition());
        client.bytes(Http2Frames.preface())
                .bytes(Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, 10))
                .headers(1, TestService.ECHO)
                .data(1, RawHttp2Client.lengthPrefixed(new byte[20]), true)
                .send();
        var frames = client.takeFrames();
        assertEquals(10, client.singleFrame(frames, Http2Frames.DATA).payload().length);
        client.bytes(Http2Frames.windowUpdate(1, 4)).send();
        assertEquals(4, client.singleFrame(client.takeFrames(), Http2Frames.DATA).payload().length);
        // Reducing the initial window makes the stream window negative, which the next update only
        // offsets.
        client.bytes(Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, 5)).send();
        client.bytes(Http2Frames.windowUpdate(1, 5)).send();
        assertTrue(client.takeFrames().stream().noneMatch(f -> f.type() == Http2Frames.DATA));
        client.bytes(Http2Frames.windowUpdate(1, 100)).send();
        frames = client.takeFrames();
        assertEquals(11, client.singleFrame(frames, Http2Frames.DATA).payload().length);
        assertEquals("0", grpcStatus(frames));
    }

    @Test
    void settingsAreAcknowledgedBeforeDataUsesTheLargerWindow() {
        RawHttp2Client client =
                new RawHttp2Client(SETTINGS, HttpHandler.NONE, service.definition());
        client.bytes(Http2Frames.preface())
                .bytes(Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, 0))
                .headers(1, TestService.ECHO)
                .data(1, RawHttp2Client.lengthPrefixed(new byte[20]), true)
                .send();
        assertTrue(client.takeFrames().stream().noneMatch(f -> f.type() == Http2Frames.DATA));

        client.bytes(Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, 1)).send();

        assertEquals(
                List.of(Http2Frames.SETTINGS, Http2Frames.DATA),
                client.takeFrames().stream().map(RawHttp2Client.Frame::type).toList());
    }

    @Test
    void connectionWindowIsSharedByStreams() {
        RawHttp2Client client =
                new RawHttp2Client(SETTINGS, HttpHandler.NONE, service.definition());
        client.bytes(Http2Frames.preface())
                .bytes(Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, 1 << 20));
        for (int stream : new int[] {1, 3}) {
            client.headers(stream, TestService.ECHO);
            byte[] message = RawHttp2Client.lengthPrefixed(new byte[60_000]);
            for (int position = 0; position < message.length; position += 16_384) {
                int end = Math.min(message.length, position + 16_384);
                client.data(
                        stream, Arrays.copyOfRange(message, position, end), end == message.length);
            }
        }
        client.send();
        var framesBeforeUpdate = client.takeFrames();
        int sentBytes =
                framesBeforeUpdate.stream()
                        .filter(f -> f.type() == Http2Frames.DATA)
                        .mapToInt(f -> f.payload().length)
                        .sum();
        assertEquals(
                65_535, sentBytes, "all streams together must use exactly the connection window");
        client.bytes(Http2Frames.windowUpdate(0, 1 << 20)).send();
        var framesAfterUpdate = client.takeFrames();
        assertEquals(
                120_010 - 65_535,
                framesAfterUpdate.stream()
                        .filter(f -> f.type() == Http2Frames.DATA)
                        .mapToInt(f -> f.payload().length)
                        .sum());
        assertEquals(
                2,
                Stream.concat(framesBeforeUpdate.stream(), framesAfterUpdate.stream())
                        .filter(f -> f.type() == Http2Frames.HEADERS && f.endStream())
                        .count());
    }

    @Test
    void exhaustedStreamWindowDoesNotBlockOtherStreams() {
        RawHttp2Client client =
                new RawHttp2Client(SETTINGS, HttpHandler.NONE, service.definition());
        client.bytes(Http2Frames.preface())
                .bytes(Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, 10))
                .headers(1, TestService.ECHO)
                .data(1, RawHttp2Client.lengthPrefixed(new byte[5_000]), true)
                .headers(3, TestService.ECHO)
                .data(3, RawHttp2Client.lengthPrefixed(new byte[5]), true)
                .send();
        var trailerFrames =
                client.takeFrames().stream()
                        .filter(f -> f.type() == Http2Frames.HEADERS && f.endStream())
                        .toList();
        assertEquals(List.of(3), trailerFrames.stream().map(RawHttp2Client.Frame::stream).toList());
    }

    @Test
    void windowOverflowClosesConnection() {
        RawHttp2Client client = connect();
        client.bytes(Http2Frames.windowUpdate(0, Integer.MAX_VALUE)).send();
        assertGoAway(client, Http2ErrorCode.FLOW_CONTROL_ERROR, 0);
    }

    @Test
    void windowIsReplenishedWhenMessagesAreConsumed() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM);
        byte[] message = RawHttp2Client.lengthPrefixed(new byte[16_379]);
        for (int i = 0; i < 16; i++) {
            client.data(1, message, false);
        }
        client.send();
        assertTrue(
                client.takeFrames().stream().noneMatch(f -> f.type() == Http2Frames.WINDOW_UPDATE),
                "no message has been consumed");
        assertEquals(16 * 16_379 + 16 * 5, client.connection.bufferedBytes());
        service.call.request(8);
        client.runTasks();
        int credit =
                client.takeFrames().stream()
                        .filter(f -> f.type() == Http2Frames.WINDOW_UPDATE && f.stream() == 1)
                        .mapToInt(f -> f.intAt(0))
                        .sum();
        assertEquals(8 * 16_384, credit);
        assertEquals(8 * 16_384, client.connection.bufferedBytes());
    }

    @Test
    void dataExceedingWindowClosesConnection() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM).send();
        for (int i = 0; i < 17; i++) {
            client.data(1, RawHttp2Client.lengthPrefixed(new byte[16_379]), false);
        }
        client.send();
        assertGoAway(client, Http2ErrorCode.FLOW_CONTROL_ERROR, 1);
        assertEquals("cancel", service.events.getLast());
    }

    @Test
    void largeMessagesAreReassembledInFifoOrder() {
        // The requests pool fits one large message at a time, so the second stream gets no
        // WINDOW_UPDATE until the first releases its reservation.
        GrpcServerSettings smallBufferSettings =
                SETTINGS.withBuffers(65_535, 4L << 20, 65_535, 1L << 20)
                        .withMemory(new ServerMemory(MemoryBudget.ofHeap(80 << 20)));
        RawHttp2Client client = connect(smallBufferSettings);
        for (int stream : new int[] {1, 3}) {
            client.headers(stream, TestService.STREAM).send();
            service.call.request(1);
        }
        for (int stream : new int[] {1, 3}) {
            byte[] prefix = new byte[5];
            Http2Frames.putInt(prefix, 1, 1_000_000);
            client.data(stream, prefix, false);
            client.data(stream, new byte[16_384], false).data(stream, new byte[16_384], false);
        }
        client.send();
        var creditedStreams =
                client.takeFrames().stream()
                        .filter(f -> f.type() == Http2Frames.WINDOW_UPDATE && f.stream() != 0)
                        .map(RawHttp2Client.Frame::stream)
                        .distinct()
                        .toList();
        assertEquals(List.of(1), creditedStreams);
        client.frame(Http2Frames.RST_STREAM, 0, 1, new byte[4]).send();
        var laterWindowUpdates =
                client.takeFrames().stream()
                        .filter(f -> f.type() == Http2Frames.WINDOW_UPDATE && f.stream() == 3)
                        .toList();
        assertEquals(
                1, laterWindowUpdates.size(), "the reservation must pass to the second stream");
    }

    @Test
    void unreadRequestsOfAConnectionAreBounded() {
        GrpcServerSettings smallBufferSettings =
                SETTINGS.withBuffers(65_535, 1L << 20, 65_535, 1L << 20);
        RawHttp2Client client = connect(smallBufferSettings);
        int refusedCount = 0;
        for (int stream = 1; stream < 100; stream += 2) {
            client.headers(stream, TestService.STREAM)
                    .data(stream, RawHttp2Client.lengthPrefixed(new byte[16_000]), false)
                    .data(stream, RawHttp2Client.lengthPrefixed(new byte[16_000]), false)
                    .send();
            for (var frame : client.takeFrames()) {
                if (frame.type() == Http2Frames.RST_STREAM) {
                    refusedCount++;
                }
            }
            assertTrue(client.connection.bufferedBytes() <= (1 << 20) + 40_000);
        }
        assertTrue(refusedCount > 0);
        assertFalse(client.sink.closed);
    }

    @Test
    void senderIsNotReadyWhileItsQueueIsFull() {
        RawHttp2Client client =
                new RawHttp2Client(SETTINGS, HttpHandler.NONE, service.definition());
        client.bytes(Http2Frames.preface())
                .bytes(Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, 0))
                .headers(1, TestService.STREAM)
                .send();
        service.call.sendHeaders(new Metadata());
        assertTrue(service.call.isReady());
        service.call.sendMessage(new byte[40_000]);
        assertFalse(service.call.isReady());
        service.events.clear();
        client.bytes(Http2Frames.windowUpdate(1, 5_000)).send();
        assertEquals(List.of(), service.events, "more than 32 KiB is still queued");
        client.bytes(Http2Frames.windowUpdate(1, 5_000)).send();
        assertEquals(List.of("ready"), service.events);
        assertTrue(service.call.isReady());
    }

    // ---- Cancellation and deadlines

    @Test
    void resetCancelsTheCall() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM).send();
        client.frame(Http2Frames.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8}).send();
        assertEquals(List.of("start", "ready", "cancel"), service.events);
        assertTrue(service.call.isCancelled());
        assertEquals(0, client.connection.activeCallCount());
    }

    @Test
    void disconnectCancelsEveryCall() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM).headers(3, TestService.STREAM).send();
        client.connection.disconnected();
        client.runTasks();
        assertEquals(2, service.events.stream().filter("cancel"::equals).count());
        assertTrue(client.sink.closed);
    }

    @Test
    void expiredDeadlineCancelsCall() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM, "grpc-timeout", "100m").send();
        client.advanceTime(99, TimeUnit.MILLISECONDS);
        assertEquals(List.of("start", "ready"), service.events);
        client.advanceTime(1, TimeUnit.MILLISECONDS);
        assertEquals("cancel", service.events.getLast());
        assertEquals("4", grpcStatus(client.takeFrames()));
    }

    @Test
    void malformedTimeoutIsRejected() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM, "grpc-timeout", "soon").send();
        var response = client.singleFrame(client.takeFrames(), Http2Frames.HEADERS);
        assertEquals("400", RawHttp2Client.headerValue(response.payload(), ":status"));
    }

    // ---- PING, SETTINGS and GOAWAY

    @Test
    void pingIsAcknowledgedAndUnknownSettingsAreIgnored() {
        RawHttp2Client client = connect();
        client.bytes(Http2Frames.settings(0xfe03, 1, Http2Frames.SETTING_MAX_FRAME_SIZE, 20_000))
                .bytes(Http2Frames.ping(false, 0x0102030405060708L))
                .send();
        var frames = client.takeFrames();
        assertTrue(client.singleFrame(frames, Http2Frames.SETTINGS).isAck());
        var pong = client.singleFrame(frames, Http2Frames.PING);
        assertTrue(pong.isAck());
        assertArrayEquals(new byte[] {1, 2, 3, 4, 5, 6, 7, 8}, pong.payload());
    }

    @Test
    @Tag("GS-06")
    void tooManyPingsCloseConnection() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM).send();
        for (int i = 0; i < 3; i++) {
            client.bytes(Http2Frames.ping(false, i));
        }
        assertTrue(client.send(), "two strikes are allowed");
        client.advanceTime(1, TimeUnit.SECONDS);
        assertFalse(client.bytes(Http2Frames.ping(false, 9)).send());
        var goAway = client.singleFrame(client.takeFrames(), Http2Frames.GOAWAY);
        assertEquals(Http2ErrorCode.ENHANCE_YOUR_CALM, goAway.errorCode());
        assertEquals("too_many_pings", goAway.debugData());
    }

    /** grpc-go estimates the bandwidth with one PING per round trip while it receives data. */
    @Test
    @Tag("ci")
    void pingsThatFollowResponsesAreNotAFlood() {
        RawHttp2Client client = connect();
        for (int i = 0; i < 11_000; i++) {
            client.headers(2 * i + 1, TestService.ECHO)
                    .data(2 * i + 1, RawHttp2Client.lengthPrefixed(new byte[0]), true)
                    .send();
            assertTrue(client.bytes(Http2Frames.ping(false, i)).send(), "PING " + i);
            client.takeFrames();
        }
    }

    @Test
    @Tag("GS-06")
    void pingsAtPermittedRateAreAccepted() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM).send();
        for (int i = 0; i < 50; i++) {
            assertTrue(client.bytes(Http2Frames.ping(false, i)).send());
            client.advanceTime(5, TimeUnit.SECONDS);
        }
    }

    @Test
    @Tag("GS-06")
    void idleConnectionPermitsOnePingPerTwoHours() {
        RawHttp2Client client = connect();
        boolean open = true;
        for (int i = 0; i < 3; i++) {
            open = client.bytes(Http2Frames.ping(false, i)).send();
            client.advanceTime(1, TimeUnit.MINUTES);
        }
        assertTrue(open);
        assertFalse(client.bytes(Http2Frames.ping(false, 9)).send());
        RawHttp2Client compliantClient = connect();
        for (int i = 0; i < 5; i++) {
            assertTrue(compliantClient.bytes(Http2Frames.ping(false, i)).send());
            // Also acknowledges the keepalive PING that the server sends in this period.
            compliantClient.advanceTime(2, TimeUnit.HOURS);
            compliantClient.bytes(Http2Frames.ping(true, 1)).send();
        }
    }

    @Test
    @Tag("GS-07")
    void idleConnectionIsClosedWhenPingIsNotAcknowledged() {
        RawHttp2Client client = connect();
        client.advanceTime(2, TimeUnit.HOURS);
        var ping = client.singleFrame(client.takeFrames(), Http2Frames.PING);
        assertFalse(ping.isAck());
        client.advanceTime(19, TimeUnit.SECONDS);
        assertFalse(client.sink.closed);
        client.advanceTime(1, TimeUnit.SECONDS);
        assertTrue(client.sink.closed);
    }

    @Test
    @Tag("GS-07")
    void idleConnectionStaysOpenWhenPingIsAcknowledged() {
        RawHttp2Client client = connect();
        for (int i = 0; i < 3; i++) {
            client.advanceTime(2, TimeUnit.HOURS);
            var ping = client.singleFrame(client.takeFrames(), Http2Frames.PING);
            client.advanceTime(1, TimeUnit.SECONDS);
            client.frame(Http2Frames.PING, Http2Frames.FLAG_ACK, 0, ping.payload()).send();
            client.advanceTime(19, TimeUnit.SECONDS);
        }
        assertFalse(client.sink.closed);
    }

    @Test
    void gracefulStopSendsTwoGoAwaysAndDrainsCalls() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM).send();
        client.server.stop(Duration.ofSeconds(30));
        client.runTasks();
        var frames = client.takeFrames();
        assertEquals(Integer.MAX_VALUE, client.singleFrame(frames, Http2Frames.GOAWAY).intAt(0));
        var ping = client.singleFrame(frames, Http2Frames.PING);
        // Stream 3 was in flight before the client saw the GOAWAY, so it must be accepted.
        client.headers(3, TestService.STREAM)
                .frame(Http2Frames.PING, Http2Frames.FLAG_ACK, 0, ping.payload())
                .send();
        var finalGoAway = client.singleFrame(client.takeFrames(), Http2Frames.GOAWAY);
        assertEquals(3, finalGoAway.intAt(0));
        assertEquals(Http2ErrorCode.NO_ERROR, finalGoAway.errorCode());
        assertEquals(2, client.connection.activeCallCount());
        client.headers(5, TestService.STREAM).send();
        assertEquals(
                2,
                client.connection.activeCallCount(),
                "no stream may be accepted after the final GOAWAY");
        service.call.close(Status.OK, new Metadata());
        client.frame(Http2Frames.RST_STREAM, 0, 1, new byte[4]).send();
        client.runTasks();
        assertTrue(client.sink.closed);
        assertEquals(0, client.server.connectionCount());
    }

    @Test
    void evictedClientGetsGoAwayAndTheStatus() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM).send();
        service.call.close(
                Status.UNAVAILABLE.withCause(new ClientEvictedException()), new Metadata());
        client.runTasks();
        var frames = client.takeFrames();
        assertEquals(
                Http2ErrorCode.NO_ERROR,
                client.singleFrame(frames, Http2Frames.GOAWAY).errorCode());
        assertEquals("14", grpcStatus(frames));
    }

    @Test
    void remainingCallsAreCancelledAfterGracePeriod() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.STREAM).send();
        var stopFuture = client.server.stop(Duration.ofSeconds(3));
        client.advanceTime(2, TimeUnit.SECONDS);
        assertFalse(stopFuture.isDone());
        client.advanceTime(1, TimeUnit.SECONDS);
        assertTrue(stopFuture.isDone());
        assertEquals("cancel", service.events.getLast());
        assertTrue(client.sink.closed);
    }

    // ---- Floods and protocol errors

    @Test
    void continuationFloodClosesConnection() {
        RawHttp2Client client = connect();
        client.frame(Http2Frames.HEADERS, 0, 1, new byte[0]);
        for (int i = 0; i < 1000; i++) {
            client.frame(Http2Frames.CONTINUATION, 0, 1, new byte[0]);
        }
        client.send();
        assertGoAway(client, Http2ErrorCode.ENHANCE_YOUR_CALM, 0);
    }

    @Test
    void oversizedHeaderBlockClosesConnection() {
        RawHttp2Client client = connect();
        client.frame(Http2Frames.HEADERS, 0, 1, new byte[16_384]);
        for (int i = 0; i < 20; i++) {
            client.frame(Http2Frames.CONTINUATION, 0, 1, new byte[16_384]);
        }
        client.send();
        assertGoAway(client, Http2ErrorCode.ENHANCE_YOUR_CALM, 0);
    }

    @Test
    void hpackBombReturns431() {
        RawHttp2Client client = connect();
        byte[] requestHeaders =
                new HeaderBlockBuilder()
                        .add(RawHttp2Client.requestHeaderBlock(TestService.ECHO))
                        .build();
        ByteArrayOutputStream bomb = new ByteArrayOutputStream();
        bomb.writeBytes(requestHeaders);
        // Adds a 3 kB entry to the table, then refers to it 12,000 times with one byte each.
        bomb.write(0x40);
        bomb.write(1);
        bomb.write('b');
        bomb.write(127);
        int lengthRemainder = 3000 - 127;
        bomb.write(lengthRemainder & 127 | 128);
        bomb.write(lengthRemainder >> 7);
        bomb.writeBytes("v".repeat(3000).getBytes(java.nio.charset.StandardCharsets.US_ASCII));
        for (int i = 0; i < 12_000; i++) {
            bomb.write(0x80 | 62);
        }
        client.frame(
                        Http2Frames.HEADERS,
                        Http2Frames.FLAG_END_HEADERS | Http2Frames.FLAG_END_STREAM,
                        1,
                        bomb.toByteArray())
                .headers(3, TestService.ECHO)
                .data(3, RawHttp2Client.lengthPrefixed(new byte[1]), true)
                .send();
        var frames = client.takeFrames();
        var bombStreamFrames = frames.stream().filter(f -> f.stream() == 1).toList();
        assertEquals(
                "431",
                RawHttp2Client.headerValue(bombStreamFrames.getFirst().payload(), ":status"));
        assertEquals("0", grpcStatus(frames.stream().filter(f -> f.stream() == 3).toList()));
    }

    @Test
    void settingsFloodClosesConnection() {
        RawHttp2Client client = connect();
        for (int i = 0; i < 10_001; i++) {
            client.bytes(Http2Frames.settings());
        }
        client.send();
        var goAway = client.singleFrame(client.takeFrames(), Http2Frames.GOAWAY);
        assertEquals(Http2ErrorCode.ENHANCE_YOUR_CALM, goAway.errorCode());
    }

    @Test
    void rapidResetsCloseConnection() {
        RawHttp2Client client = connect();
        boolean open = true;
        int stream = 1;
        for (int i = 0; i < 3_000 && open; i++, stream += 2) {
            open =
                    client.headers(stream, TestService.STREAM)
                            .frame(Http2Frames.RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8})
                            .send();
        }
        assertEquals(2_001, (stream - 1) / 2);
        assertGoAway(client, Http2ErrorCode.ENHANCE_YOUR_CALM, stream - 2);
    }

    @Test
    void slowResetsAndResetsAfterResponseAreAccepted() {
        RawHttp2Client client = connect();
        int stream = 1;
        for (int i = 0; i < 3_000; i++, stream += 2) {
            client.headers(stream, TestService.STREAM).send();
            service.call.sendHeaders(new Metadata());
            assertTrue(client.frame(Http2Frames.RST_STREAM, 0, stream, new byte[4]).send());
        }
        for (int i = 0; i < 3_000; i++, stream += 2) {
            client.headers(stream, TestService.STREAM);
            assertTrue(client.frame(Http2Frames.RST_STREAM, 0, stream, new byte[4]).send());
            client.advanceTime(10, TimeUnit.MILLISECONDS);
        }
    }

    @Test
    @Tag("GS-08")
    void streamsOverTheLimitAreRefused() {
        RawHttp2Client client =
                RawHttp2Client.connect(SETTINGS.withMaxConcurrentStreams(2), service.definition());
        client.headers(1, TestService.STREAM)
                .headers(3, TestService.STREAM)
                .headers(5, TestService.STREAM)
                .send();
        var reset = client.singleFrame(client.takeFrames(), Http2Frames.RST_STREAM);
        assertEquals(5, reset.stream());
        assertEquals(Http2ErrorCode.REFUSED_STREAM, reset.errorCode());
        client.frame(Http2Frames.RST_STREAM, 0, 1, new byte[4]).send();
        client.headers(7, TestService.STREAM).send();
        assertEquals(2, client.connection.activeCallCount());
    }

    @Test
    void protocolErrorsCloseConnection() {
        assertEquals(
                Http2ErrorCode.PROTOCOL_ERROR,
                goAwayCodeAfter(c -> c.frame(Http2Frames.DATA, 0, 1, new byte[1])));
        assertEquals(
                Http2ErrorCode.PROTOCOL_ERROR,
                goAwayCodeAfter(c -> c.headers(2, TestService.ECHO)));
        assertEquals(
                Http2ErrorCode.PROTOCOL_ERROR,
                goAwayCodeAfter(c -> c.frame(Http2Frames.CONTINUATION, 4, 1, new byte[1])));
        assertEquals(
                Http2ErrorCode.PROTOCOL_ERROR,
                goAwayCodeAfter(c ->
                        c.frame(Http2Frames.HEADERS, 0, 1, new byte[1])
                                .bytes(Http2Frames.settings())));
        assertEquals(
                Http2ErrorCode.PROTOCOL_ERROR,
                goAwayCodeAfter(c -> c.frame(Http2Frames.PUSH_PROMISE, 0, 1, new byte[4])));
        assertEquals(
                Http2ErrorCode.FRAME_SIZE_ERROR,
                goAwayCodeAfter(c -> c.frame(Http2Frames.PING, 0, 0, new byte[7])));
        assertEquals(
                Http2ErrorCode.FRAME_SIZE_ERROR,
                goAwayCodeAfter(c -> c.frame(Http2Frames.DATA, 0, 1, new byte[16_385])));
        assertEquals(
                Http2ErrorCode.COMPRESSION_ERROR,
                goAwayCodeAfter(
                        c -> c.frame(Http2Frames.HEADERS, 4, 1, new byte[] {(byte) 0xff, 1, 1})));
    }

    @Test
    void framesInFlightWhenTheServerClosedTheStreamAreIgnored() {
        RawHttp2Client client = connect();
        client.headers(1, "/t.T/Nope").send();
        client.takeFrames();
        client.data(1, new byte[3], false);
        assertTrue(client.frame(Http2Frames.HEADERS, 5, 1, new byte[0]).send());
        assertEquals(List.of(), client.takeFrames());
        client.data(1, new byte[3], false).send();
        var reset = client.singleFrame(client.takeFrames(), Http2Frames.RST_STREAM);
        assertEquals(Http2ErrorCode.STREAM_CLOSED, reset.errorCode());
    }

    @Test
    void framesOfUntrackedOldStreamsAreIgnored() {
        RawHttp2Client client = connect();
        for (int stream = 1; stream < 600; stream += 2) client.headers(stream, "/t.T/Nope");
        client.send();
        client.takeFrames();
        for (int stream = 1; stream < 600; stream += 2) client.data(stream, new byte[1], true);
        assertTrue(client.send());
        assertEquals(List.of(), client.takeFrames());
    }

    @Test
    void pathWithWhiteSpaceIsMalformed() {
        for (String path : List.of("/a b", "/a\r\nb", "/a\0")) {
            RawHttp2Client client = connect();
            client.headers(1, path).send();
            var reset = client.singleFrame(client.takeFrames(), Http2Frames.RST_STREAM);
            assertEquals(Http2ErrorCode.PROTOCOL_ERROR, reset.errorCode());
        }
    }

    @Test
    void reducedHeaderTableIsConfirmedInTheNextHeaderBlock() {
        for (String path : List.of(TestService.ECHO, "/t.T/Nope")) {
            RawHttp2Client client = connect();
            client.bytes(Http2Frames.settings(Http2Frames.SETTING_HEADER_TABLE_SIZE, 0));
            client.headers(1, path)
                    .data(1, RawHttp2Client.lengthPrefixed(new byte[1]), true)
                    .send();
            var blocks =
                    client.takeFrames().stream()
                            .filter(f -> f.type() == Http2Frames.HEADERS)
                            .toList();
            assertEquals(0x20, blocks.getFirst().payload()[0]);
        }
    }

    private Http2ErrorCode goAwayCodeAfter(java.util.function.Consumer<RawHttp2Client> action) {
        RawHttp2Client client = connect();
        action.accept(client);
        client.send();
        return client.singleFrame(client.takeFrames(), Http2Frames.GOAWAY).errorCode();
    }
}
