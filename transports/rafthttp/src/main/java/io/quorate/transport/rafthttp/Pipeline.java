package io.quorate.transport.rafthttp;

import static java.net.HttpURLConnection.HTTP_NO_CONTENT;
import static java.net.HttpURLConnection.HTTP_OK;

import io.quorate.api.common.MemberUrl;
import io.quorate.transport.common.MessageQueue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/**
 * The connection on which this member probes a peer, and posts individual messages while the peer
 * has not requested a stream. A member that has just joined requests no streams, because it learns
 * of its peers from these messages.
 *
 * <p>The pipeline connects only to a URL at which a stream request has passed the cluster and
 * member ID checks, because any member of any cluster would respond to a probe. It does not treat
 * status 403 as this member's removal, because etcd also returns that status for a message that
 * reached the wrong member. Removal is detected on the streams.
 */
final class Pipeline implements Runnable {
    static final String MESSAGE_PATH = "/raft";
    static final String PROBE_PATH = "/raft/probing";

    private final TransportContext context;
    private final long peerId;
    private final Runnable onConnected;
    private final Consumer<String> onFailure;
    private final MessageQueue queue;
    private final ReconnectingDialer dialer;
    private final CountDownLatch firstStreamAttempt = new CountDownLatch(1);
    private volatile Optional<MemberUrl> verifiedUrl = Optional.empty();
    private int consecutiveFailures;

    /**
     * Creates a pipeline.
     *
     * @param onConnected called for each successful connection
     * @param onFailure receives the reason when a connection fails or cannot be established
     */
    Pipeline(
            TransportContext context,
            long peerId,
            Runnable onConnected,
            Consumer<String> onFailure) {
        this.context = context;
        this.peerId = peerId;
        this.onConnected = onConnected;
        this.onFailure = onFailure;
        this.queue = context.newQueue();
        this.dialer = new ReconnectingDialer(context);
    }

    /** Queues a message, and returns false if it is dropped. Thread-safe. */
    boolean offer(byte[] message) {
        return queue.offer(message);
    }

    /**
     * Sets the URL at which the last stream request passed the peer's checks, or empty if that
     * request failed. Must be called by a single thread.
     */
    void setVerifiedUrl(Optional<MemberUrl> url) {
        boolean changed = url.isPresent() && !url.equals(verifiedUrl);
        verifiedUrl = url;
        firstStreamAttempt.countDown();
        if (changed) dialer.wake();
    }

    /** Stops the pipeline. Thread-safe. */
    void close() {
        dialer.close();
        queue.close();
        firstStreamAttempt.countDown();
    }

    @Override
    public void run() {
        try {
            firstStreamAttempt.await();
            while (!dialer.isClosed()) {
                try {
                    serve(
                            verifiedUrl.orElseThrow(() ->
                                    new IOException("the peer does not accept stream requests")));
                } catch (IOException | RuntimeException | Error e) {
                    context.metrics().sendFailed(peerId, queue.suspend());
                    onFailure.accept(e.getMessage());
                    dialer.backOff(++consecutiveFailures);
                }
            }
        } catch (InterruptedException e) {
            throw new AssertionError("unexpected interrupt", e);
        }
    }

    private void serve(MemberUrl url) throws IOException, InterruptedException {
        HttpMessageHead postRequest =
                PeerHeaders.requestHead(context, "POST", MESSAGE_PATH, peerId, url)
                        .withHeader("Content-Type", "application/protobuf");
        try (PeerConnection connection = dialer.dial(url)) {
            long nextProbeNanos = probe(connection, url);
            consecutiveFailures = 0;
            queue.resume();
            onConnected.run();
            List<byte[]> batch = new ArrayList<>();
            while (queue.drainTo(batch, nextProbeNanos - System.nanoTime())) {
                for (byte[] message : batch) {
                    context.metrics().sent(peerId, message.length);
                    exchange(connection, postRequest, message, HTTP_NO_CONTENT);
                }
                batch.clear();
                if (System.nanoTime() - nextProbeNanos >= 0) {
                    nextProbeNanos = probe(connection, url);
                }
            }
        }
    }

    /** Measures the round-trip time, and returns the {@link System#nanoTime} of the next probe. */
    private long probe(PeerConnection connection, MemberUrl url) throws IOException {
        long start = System.nanoTime();
        exchange(connection, HttpMessageHead.request("GET", PROBE_PATH, url), new byte[0], HTTP_OK);
        context.metrics().roundTrip(peerId, System.nanoTime() - start);
        return start + context.settings().pingInterval().toNanos();
    }

    private static void exchange(
            PeerConnection connection, HttpMessageHead request, byte[] body, int expectedStatus)
            throws IOException {
        HttpMessageHead response = connection.exchange(request, body);
        String text = connection.openBody(response).readText();
        if (response.status() != expectedStatus) throw PeerHeaders.unexpectedStatus(response, text);
    }
}
