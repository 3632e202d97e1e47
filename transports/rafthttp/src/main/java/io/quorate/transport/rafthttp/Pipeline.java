package io.quorate.transport.rafthttp;

import static java.net.HttpURLConnection.HTTP_NO_CONTENT;
import static java.net.HttpURLConnection.HTTP_OK;

import io.quorate.api.text.MemberUrl;
import io.quorate.transport.link.MessageQueue;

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

    private final Local local;
    private final long to;
    private final Runnable reached;
    private final Consumer<String> lost;
    private final MessageQueue queue;
    private final Redialer dialer;
    private final CountDownLatch asked = new CountDownLatch(1);
    private volatile Optional<MemberUrl> welcome = Optional.empty();
    private int failures;

    /**
     * @param reached hears of each connection that works
     * @param lost hears why one ended, or could not be made
     */
    Pipeline(Local local, long to, Runnable reached, Consumer<String> lost) {
        this.local = local;
        this.to = to;
        this.reached = reached;
        this.lost = lost;
        this.queue = local.newQueue();
        this.dialer = new Redialer(local);
    }

    /** False when the message is dropped. Any thread. */
    boolean offer(byte[] message) {
        return queue.offer(message);
    }

    /** Notes where the peer lets this member in, if anywhere. Called by one other thread. */
    void welcomeAt(Optional<MemberUrl> url) {
        boolean news = url.isPresent() && !url.equals(welcome);
        welcome = url;
        asked.countDown();
        if (news) dialer.wake();
    }

    /** Any thread. */
    void end() {
        dialer.end();
        queue.end();
        asked.countDown();
    }

    @Override
    public void run() {
        try {
            asked.await();
            while (!dialer.hasEnded()) {
                try {
                    serve(welcome.orElseThrow(() -> new IOException("it gives no stream")));
                } catch (IOException | RuntimeException e) {
                    local.metrics().sendFailed(to, queue.shut());
                    lost.accept(e.getMessage());
                    dialer.pause(++failures);
                }
            }
        } catch (InterruptedException e) {
            throw new AssertionError("nobody interrupts this thread", e);
        }
    }

    private void serve(MemberUrl url) throws IOException, InterruptedException {
        Head post =
                Greeting.request(local, "POST", MESSAGE_PATH, to, url)
                        .with("Content-Type", "application/protobuf");
        try (Connection connection = dialer.dial(url)) {
            long nextProbe = probe(connection, url);
            failures = 0;
            queue.reopen();
            reached.run();
            List<byte[]> batch = new ArrayList<>();
            while (queue.take(batch, nextProbe - System.nanoTime())) {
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
    private long probe(Connection connection, MemberUrl url) throws IOException {
        long start = System.nanoTime();
        exchange(connection, Head.request("GET", PROBE_PATH, url), new byte[0], HTTP_OK);
        local.metrics().roundTrip(to, System.nanoTime() - start);
        return start + local.settings().pingInterval().toNanos();
    }

    private static void exchange(Connection connection, Head request, byte[] body, int expected)
            throws IOException {
        Head answer = connection.ask(request, body);
        String text = connection.body(answer).text();
        if (answer.status() != expected) throw Greeting.unexpected(answer, text);
    }
}
