package io.quorate.transport.rafthttp;

import static java.net.HttpURLConnection.HTTP_NO_CONTENT;

import io.quorate.api.common.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.TransportException;
import io.quorate.transport.common.PeerUrls;

import org.apache.hc.core5.http.impl.io.ChunkedOutputStream;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One snapshot on its way to a peer (PE-06), on a connection of its own. That is made when the
 * first bytes are there, for etcd gives up a sender that is silent for five seconds.
 *
 * <p>The receiver says nothing until it has all on its disk, so no time-out fits. A snapshot is
 * cancelled instead when the peer stops answering probes.
 */
final class SnapshotUpload extends OutputStream {
    static final String PATH = "/raft/snapshot";

    private final TransportContext local;
    private final Peer peer;
    private final List<MemberUrl> urls;
    private final byte[] header;
    private final ReconnectingDialer dialer;

    /** What the answer means: why the snapshot was not taken, or empty. */
    private final CompletableFuture<Optional<IOException>> response = new CompletableFuture<>();

    // Null before the first bytes.
    private ChunkedOutputStream chunks;

    SnapshotUpload(TransportContext local, Peer peer, List<MemberUrl> urls, byte[] header) {
        this.local = local;
        this.peer = peer;
        this.urls = urls;
        this.header = header;
        this.dialer = new ReconnectingDialer(local);
    }

    /**
     * Sends the body and closes it, on the calling thread.
     *
     * @throws TransportException unless the peer has taken it
     */
    void send(SnapshotBody body) {
        try (body) {
            var buffer = new BufferedOutputStream(this, PeerConnection.BUFFER_BYTES);
            body.writeTo(buffer);
            buffer.flush();
            chunks().finish();
            chunks().flush();
            if (response.join().isPresent()) throw response.join().get();
        } catch (IOException | RuntimeException e) {
            // The refusal of the receiver says more than the broken pipe that follows it.
            Optional<IOException> rejection = response.getNow(Optional.empty());
            Exception cause = rejection.isPresent() ? rejection.get() : e;
            local.metrics().sendFailed(peer.memberId(), 1);
            throw new TransportException(
                    "a snapshot did not reach peer %x: %s"
                            .formatted(peer.memberId(), cause.getMessage()),
                    cause);
        } finally {
            dialer.close();
        }
    }

    /** Makes {@link #send} fail. Any thread. */
    void cancel() {
        fail(new IOException("the peer does not answer, or was removed"));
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
        chunks().write(bytes, offset, length);
        chunks().flush();
        local.metrics().sent(peer.memberId(), length);
    }

    private ChunkedOutputStream chunks() throws IOException {
        if (urls.isEmpty()) throw PeerUrls.noneDialable();
        for (Iterator<MemberUrl> untried = urls.iterator(); chunks == null; ) {
            MemberUrl url = untried.next();
            PeerConnection connection;
            try {
                connection = dialer.dial(url);
            } catch (IOException e) {
                if (untried.hasNext()) continue;
                throw e;
            }
            begin(connection, url);
        }
        return chunks;
    }

    private void begin(PeerConnection connection, MemberUrl url) throws IOException {
        connection.disableReadTimeout();
        connection.disableWriteTimeout();
        Thread.ofVirtual()
                .name("snapshot-answer-of-" + Long.toHexString(peer.memberId()))
                .start(() -> readResponse(connection));
        HttpMessageHead request = PeerHeaders.request(local, "POST", PATH, peer.memberId(), url);
        chunks =
                request.with("Content-Type", "application/octet-stream")
                        .writeChunked(connection.out());
        RaftMessageFraming.write(new DataOutputStream(chunks), header);
    }

    private void readResponse(PeerConnection connection) {
        try {
            HttpMessageHead head = HttpMessageHead.read(connection.in());
            if (head.status() != HTTP_NO_CONTENT) {
                throw PeerHeaders.unexpected(head, connection.body(head).readText());
            }
            response.complete(Optional.empty());
        } catch (IOException e) {
            fail(e);
        }
    }
}
