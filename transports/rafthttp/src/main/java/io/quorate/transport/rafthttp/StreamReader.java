package io.quorate.transport.rafthttp;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;
import static java.net.HttpURLConnection.HTTP_OK;

import io.quorate.api.common.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.transport.common.PeerRejectedException;

import org.jspecify.annotations.Nullable;

import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

import javax.net.ssl.SSLException;

/** Requests one stream from a peer and reads it, reconnecting as needed. Runs on its own thread. */
final class StreamReader implements Runnable {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.rafthttp");

    private final TransportContext context;
    private final Peer peer;
    private final List<MemberUrl> urls;
    private final StreamType streamType;
    private final ReconnectingDialer dialer;
    private final Consumer<Optional<MemberUrl>> onAttempt;
    private final Consumer<Boolean> onOpenChanged;
    private int consecutiveFailures;
    private String lastError = "";
    private boolean hasSeenTlsError;

    /**
     * Creates a reader.
     *
     * @param onAttempt receives the result of each attempt: the URL at which the request passed the
     *     peer's checks, or empty if the attempt failed
     * @param onOpenChanged receives true when the stream opens, and false when it ends
     */
    StreamReader(
            TransportContext context,
            Peer peer,
            List<MemberUrl> urls,
            StreamType streamType,
            ReconnectingDialer dialer,
            Consumer<Optional<MemberUrl>> onAttempt,
            Consumer<Boolean> onOpenChanged) {
        this.context = context;
        this.peer = peer;
        this.urls = urls;
        this.streamType = streamType;
        this.dialer = dialer;
        this.onAttempt = onAttempt;
        this.onOpenChanged = onOpenChanged;
    }

    @Override
    public void run() {
        if (urls.isEmpty()) {
            onAttempt.accept(Optional.empty());
            return;
        }
        int urlIndex = 0;
        while (!dialer.isClosed()) {
            MemberUrl url = urls.get(urlIndex);
            try (PeerConnection connection = dialer.dial(url)) {
                readStream(connection, url);
            } catch (IOException | RuntimeException | Error e) {
                onAttempt.accept(Optional.empty());
                if (!dialer.isClosed()) reportFailure(url, e);
                urlIndex = (urlIndex + 1) % urls.size();
            }
            dialer.backOff(++consecutiveFailures);
        }
    }

    /**
     * Reads the stream until it fails. Returns normally only if the peer does not know this member
     * yet.
     */
    private void readStream(PeerConnection connection, MemberUrl url) throws IOException {
        HttpMessageHead request =
                PeerHeaders.requestHead(
                        context,
                        "GET",
                        streamType.path(context.localMemberId()),
                        peer.memberId(),
                        url);
        HttpMessageHead response = connection.exchange(request, new byte[0]);
        HttpBodyInputStream body = connection.openBody(response);
        PeerHeaders.checkStreamResponse(context, response, body, url);
        onAttempt.accept(Optional.of(url));
        if (response.status() != HTTP_OK) return;
        consecutiveFailures = 0;
        lastError = "";
        hasSeenTlsError = false;
        onOpenChanged.accept(true);
        try (var reservation = context.receiveLimit().newReservation(connection)) {
            StreamType.Decoder decoder =
                    streamType.decoder(body, peer.memberId(), context.localMemberId(), reservation);
            while (true) context.deliver(peer.memberId(), decoder.next());
        } finally {
            if (!dialer.isClosed()) context.metrics().receiveFailed(peer.memberId());
            onOpenChanged.accept(false);
        }
    }

    /**
     * Reports a failed attempt. A peer that is down is logged at INFO, and the same error is not
     * logged twice in a row.
     */
    private void reportFailure(MemberUrl url, Throwable e) {
        if (e instanceof PeerRejectedException rejection) {
            context.handler()
                    .onRejected(peer.memberId(), rejection.reason(), rejection.getMessage());
            return;
        }
        String error = Objects.requireNonNullElse(e.getMessage(), "end of stream");
        boolean peerIsDown = isConnectionLoss(e);
        // A listener that closes during a handshake can cause one TLS error.
        if (!peerIsDown && e instanceof SSLException && !hasSeenTlsError) {
            hasSeenTlsError = true;
            return;
        }
        if (peerIsDown ? lastError.isEmpty() : !error.equals(lastError)) {
            LOG.log(
                    peerIsDown ? INFO : WARNING,
                    "no stream from peer %x at %s%s: %s"
                            .formatted(
                                    peer.memberId(),
                                    url,
                                    streamType.path(context.localMemberId()),
                                    error));
            lastError = error;
        }
    }

    /** TLS wraps the errors of the underlying connection. */
    private static boolean isConnectionLoss(@Nullable Throwable e) {
        return e instanceof SocketException
                || e instanceof SocketTimeoutException
                || e instanceof EOFException
                || (e instanceof SSLException && isConnectionLoss(e.getCause()));
    }
}
