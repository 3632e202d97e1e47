package io.quorate.transport.rafthttp;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;
import static java.net.HttpURLConnection.HTTP_OK;

import io.quorate.api.text.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.transport.link.Refused;

import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/** Asks a peer for one of its streams and reads it, again and again, on a thread of its own. */
final class Subscription implements Runnable {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.rafthttp");

    private final Local local;
    private final Peer peer;
    private final List<MemberUrl> urls;
    private final Lane lane;
    private final Redialer dialer;
    private final Consumer<Optional<MemberUrl>> welcome;
    private int failures;
    private String lastError = "";

    /**
     * @param welcome hears of each attempt: at which URL the peer lets this member in, if it does
     */
    Subscription(
            Local local,
            Peer peer,
            List<MemberUrl> urls,
            Lane lane,
            Redialer dialer,
            Consumer<Optional<MemberUrl>> welcome) {
        this.local = local;
        this.peer = peer;
        this.urls = urls;
        this.lane = lane;
        this.dialer = dialer;
        this.welcome = welcome;
    }

    @Override
    public void run() {
        if (urls.isEmpty()) {
            welcome.accept(Optional.empty());
            return;
        }
        int turn = 0;
        while (!dialer.hasEnded()) {
            MemberUrl url = urls.get(turn);
            try (Connection connection = dialer.dial(url)) {
                subscribe(connection, url);
            } catch (IOException | RuntimeException e) {
                welcome.accept(Optional.empty());
                if (!dialer.hasEnded()) tell(url, e);
                turn = (turn + 1) % urls.size();
            }
            dialer.pause(++failures);
        }
    }

    /** Returns only when the peer has not heard of this member yet. */
    private void subscribe(Connection connection, MemberUrl url) throws IOException {
        Head request = Greeting.request(local, "GET", lane.path(local.id()), peer.memberId(), url);
        Head answer = connection.ask(request, new byte[0]);
        Body body = connection.body(answer);
        Greeting.requireWelcome(local, answer, body, url);
        welcome.accept(Optional.of(url));
        if (answer.status() != HTTP_OK) return;
        failures = 0;
        lastError = "";
        Lane.Reader reader = lane.reader(body, peer.memberId(), local.id());
        try {
            while (true) local.deliver(peer.memberId(), reader.next());
        } finally {
            if (!dialer.hasEnded()) local.metrics().receiveFailed(peer.memberId());
        }
    }

    /** A peer that is down is nothing to warn of, and no error is worth a line each second. */
    private void tell(MemberUrl url, Exception e) {
        if (e instanceof Refused refused) {
            local.handler().refused(peer.memberId(), refused.reason(), refused.getMessage());
            return;
        }
        String error = Objects.requireNonNullElse(e.getMessage(), "it has ended");
        boolean down =
                e instanceof SocketException
                        || e instanceof SocketTimeoutException
                        || e instanceof EOFException;
        if (down ? lastError.isEmpty() : !error.equals(lastError)) {
            LOG.log(
                    down ? INFO : WARNING,
                    "no stream from peer %x at %s%s: %s"
                            .formatted(peer.memberId(), url, lane.path(local.id()), error));
            lastError = error;
        }
    }
}
