package io.quorate.transport.rafthttp;

import static java.net.HttpURLConnection.HTTP_NO_CONTENT;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.TransportException;
import io.quorate.transport.common.PeerUrls;

import org.jspecify.annotations.Nullable;

import quorate.shaded.org.apache.hc.core5.http.impl.io.ChunkedOutputStream;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Sends one snapshot to a peer on its own connection. The connection is opened only when the first
 * bytes are available, because etcd disconnects a sender that is silent for five seconds.
 *
 * <p>The receiver responds only after it has stored everything, so no timeout applies. Instead, the
 * upload is canceled if the peer stops responding to probes.
 */
final class SnapshotUpload extends OutputStream {
    static final String PATH = "/raft/snapshot";

    private final TransportContext context;
    private final Peer peer;
    private final List<MemberUrl> urls;
    private final byte[] header;
    private final ReconnectingDialer dialer;

    /** Completes with the failure, or empty if the peer accepted the snapshot. */
    private final CompletableFuture<Optional<IOException>> response = new CompletableFuture<>();

    // Null until the first write.
    private @Nullable ChunkedOutputStream chunkedBody;

    SnapshotUpload(TransportContext context, Peer peer, List<MemberUrl> urls, byte[] header) {
        this.context = context;
        this.peer = peer;
        this.urls = urls;
        this.header = header;
        this.dialer = new ReconnectingDialer(context);
    }

    /**
     * Sends the body on the calling thread and closes it.
     *
     * @throws TransportException unless the peer has accepted the snapshot
     */
    void send(SnapshotBody body) {
        try (body) {
            var buffer = new BufferedOutputStream(this, PeerConnection.BUFFER_BYTES);
            body.writeTo(buffer);
            buffer.flush();
            openBodyIfNeeded().finish();
            openBodyIfNeeded().flush();
            if (response.join().isPresent()) throw response.join().get();
        } catch (IOException | RuntimeException e) {
            // The receiver's rejection is more informative than the broken pipe that follows it.
            Optional<IOException> rejection = response.getNow(Optional.empty());
            Exception cause = rejection.isPresent() ? rejection.get() : e;
            context.metrics().sendFailed(peer.memberId(), 1);
            throw new TransportException(
                    "failed to send snapshot to peer %x: %s"
                            .formatted(peer.memberId(), cause.getMessage()),
                    cause);
        } finally {
            dialer.close();
        }
    }

    /** Makes {@link #send} fail. Thread-safe. */
    void cancel() {
        fail(new IOException("the peer is not responding, or was removed"));
    }

    private void fail(IOException cause) {
        response.complete(Optional.of(cause));
        dialer.close();
    }

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        openBodyIfNeeded().write(bytes, offset, length);
        openBodyIfNeeded().flush();
        context.metrics().sent(peer.memberId(), length);
    }

    private ChunkedOutputStream openBodyIfNeeded() throws IOException {
        if (urls.isEmpty()) throw PeerUrls.noDialableUrlException();
        for (Iterator<MemberUrl> remainingUrls = urls.iterator(); chunkedBody == null; ) {
            MemberUrl url = remainingUrls.next();
            PeerConnection connection;
            try {
                connection = dialer.dial(url);
            } catch (IOException e) {
                if (remainingUrls.hasNext()) continue;
                throw e;
            }
            startRequest(connection, url);
        }
        return chunkedBody;
    }

    private void startRequest(PeerConnection connection, MemberUrl url) throws IOException {
        connection.disableReadTimeout();
        connection.disableWriteTimeout();
        MemberScope.virtualThread()
                .name("snapshot-response-reader-" + Long.toHexString(peer.memberId()))
                .start(() -> readResponse(connection));
        HttpMessageHead request =
                PeerHeaders.requestHead(context, "POST", PATH, peer.memberId(), url);
        chunkedBody =
                request.withHeader("Content-Type", "application/octet-stream")
                        .startChunkedBody(connection.out());
        RaftMessageFraming.write(new DataOutputStream(chunkedBody), header);
    }

    private void readResponse(PeerConnection connection) {
        try {
            HttpMessageHead head = HttpMessageHead.read(connection.in());
            if (head.status() != HTTP_NO_CONTENT) {
                throw PeerHeaders.unexpectedStatus(head, connection.openBody(head).readText());
            }
            response.complete(Optional.empty());
        } catch (IOException e) {
            fail(e);
        }
    }
}
