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
 * The connection on which this member probes a peer (PE-07), and posts messages one by one while
 * the peer has not asked for a stream (PE-04). A member that has just joined asks for none: it
 * learns of the others by these messages.
 *
 * <p>The pipeline connects only where a request for a stream was welcome, for a probe is answered
 * by any member of any cluster. Nor does it take a 403 for the news that this member was removed:
 * etcd says the same to a message that reached the wrong member. The streams bring that news.
 */
final class Pipeline implements Runnable {
    static final String MESSAGE_PATH = "/raft";
    static final String PROBE_PATH = "/raft/probing";

    private final TransportContext local;
    private final long to;
    private final Runnable onConnected;
    private final Consumer<String> onFailure;
    private final MessageQueue queue;
    private final ReconnectingDialer dialer;
    private final CountDownLatch firstAttempt = new CountDownLatch(1);
    private volatile Optional<MemberUrl> admittedUrl = Optional.empty();
    private int failures;

    /**
     * @param onConnected hears of each connection that works
     * @param onFailure hears why one ended, or could not be made
     */
    Pipeline(TransportContext local, long to, Runnable onConnected, Consumer<String> onFailure) {
        this.local = local;
        this.to = to;
        this.onConnected = onConnected;
        this.onFailure = onFailure;
        this.queue = local.newQueue();
        this.dialer = new ReconnectingDialer(local);
    }

    /** False when the message is dropped. Any thread. */
    boolean offer(byte[] message) {
        return queue.offer(message);
    }

    /** Notes where the peer lets this member in, if anywhere. Called by one other thread. */
    void setAdmittedUrl(Optional<MemberUrl> url) {
        boolean changed = url.isPresent() && !url.equals(admittedUrl);
        admittedUrl = url;
        firstAttempt.countDown();
        if (changed) dialer.wake();
    }

    /** Any thread. */
    void close() {
        dialer.close();
        queue.close();
        firstAttempt.countDown();
    }

    @Override
    public void run() {
        try {
            firstAttempt.await();
            while (!dialer.isClosed()) {
                try {
                    serve(admittedUrl.orElseThrow(() -> new IOException("it gives no stream")));
                } catch (IOException | RuntimeException e) {
                    local.metrics().sendFailed(to, queue.suspend());
                    onFailure.accept(e.getMessage());
                    dialer.backOff(++failures);
                }
            }
        } catch (InterruptedException e) {
            throw new AssertionError("nobody interrupts this thread", e);
        }
    }

    private void serve(MemberUrl url) throws IOException, InterruptedException {
        HttpMessageHead post =
                PeerHeaders.request(local, "POST", MESSAGE_PATH, to, url)
                        .with("Content-Type", "application/protobuf");
        try (PeerConnection connection = dialer.dial(url)) {
            long nextProbe = probe(connection, url);
            failures = 0;
            queue.resume();
            onConnected.run();
            List<byte[]> batch = new ArrayList<>();
            while (queue.drainTo(batch, nextProbe - System.nanoTime())) {
                for (byte[] message : batch) {
                    local.metrics().sent(to, message.length);
                    exchange(connection, post, message, HTTP_NO_CONTENT);
                }
                batch.clear();
                if (System.nanoTime() - nextProbe >= 0) nextProbe = probe(connection, url);
            }
        }
    }

    /** Measures a round trip; returns when the next is due, by {@link System#nanoTime}. */
    private long probe(PeerConnection connection, MemberUrl url) throws IOException {
        long start = System.nanoTime();
        exchange(connection, HttpMessageHead.request("GET", PROBE_PATH, url), new byte[0], HTTP_OK);
        local.metrics().roundTrip(to, System.nanoTime() - start);
        return start + local.settings().pingInterval().toNanos();
    }

    private static void exchange(
            PeerConnection connection, HttpMessageHead request, byte[] body, int expected)
            throws IOException {
        HttpMessageHead response = connection.exchange(request, body);
        String text = connection.body(response).readText();
        if (response.status() != expected) throw PeerHeaders.unexpected(response, text);
    }
}
