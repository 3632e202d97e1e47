package io.quorate.api.gateway;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Records a response as it is written. */
final class RecordingResponseWriter implements HttpResponseWriter {
    private static final int TIMEOUT_SECONDS = 20;

    private final LinkedBlockingQueue<String> chunks = new LinkedBlockingQueue<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile ResponseHead head;
    private volatile String extraHeaders = "";
    private volatile boolean ready = true;
    volatile long reservedBytes;
    volatile long maxReservedBytes = Long.MAX_VALUE;

    @Override
    public boolean reserveRequestBytes(long bytes) {
        reservedBytes = bytes <= maxReservedBytes ? bytes : 0;
        return bytes <= maxReservedBytes;
    }

    /** Records a reset as the last chunk. */
    @Override
    public void resetStream() {
        chunks.add("<reset>");
        end();
    }

    @Override
    public void addHeaders(HeaderFields fields) {
        extraHeaders += new String(fields.encodeHttp1(), StandardCharsets.ISO_8859_1);
    }

    @Override
    public void send(ResponseHead head, byte[] body) {
        begin(head);
        write(body);
        end();
    }

    @Override
    public void begin(ResponseHead head) {
        this.head = head;
    }

    @Override
    public void write(byte[] bytes) {
        assertFalse(isEnded(), "write after the end of the response");
        chunks.add(new String(bytes, StandardCharsets.UTF_8));
    }

    @Override
    public void end() {
        assertFalse(isEnded(), "response ended twice");
        ended.countDown();
    }

    @Override
    public boolean isReady() {
        return ready;
    }

    /** Sets the readiness, to simulate a slow client. */
    void setReady(boolean value) {
        ready = value;
    }

    @Override
    public boolean isEnded() {
        return ended.getCount() == 0;
    }

    /** Waits for the next chunk of the body. Returns the string {@code "null"} on timeout. */
    String nextChunk() throws InterruptedException {
        return String.valueOf(chunks.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    }

    /** Waits until the response is complete, and returns its status and body. */
    String awaitResponse() throws InterruptedException {
        assertTrue(
                ended.await(TIMEOUT_SECONDS, TimeUnit.SECONDS),
                "timed out waiting for the end of the response");
        return head.status() + " " + String.join("", chunks);
    }

    /** Returns the headers in HTTP/1.1 format. */
    String headers() {
        return extraHeaders + new String(head.fields().encodeHttp1(), StandardCharsets.ISO_8859_1);
    }
}
