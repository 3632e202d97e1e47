package io.quorate.spi.transport;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/**
 * Receives inbound messages, snapshots and connection events from a {@link Transport}.
 * Implementations must be thread-safe: transport threads call them concurrently, and {@link
 * #onUnreachable} may also be called from within {@link Transport#send}. No method may close the
 * transport.
 */
@Stable(since = "1.0")
public interface TransportHandler {
    /**
     * Decides whether to accept an inbound connection. Called at least once per connection, after
     * the cluster ID and the version have been verified.
     *
     * @param from the peer as it identified itself, including its URLs, so that the member can
     *     respond to a peer that it does not know yet
     * @return the reason to reject the connection, or empty to accept it
     */
    Optional<RejectionReason> admit(Peer from);

    /**
     * Handles a received message. May block for a fraction of the election timeout, as
     * backpressure.
     */
    void onMessage(long from, byte[] message);

    /**
     * Handles several messages, as if by calling {@link #onMessage} for each in order. A transport
     * may use this for messages that arrived together, which lets the member batch its responses.
     * The caller retains ownership of the list.
     */
    default void onMessages(long from, List<byte[]> messages) {
        for (byte[] message : messages) onMessage(from, message);
    }

    /**
     * Receives a snapshot. Runs on the calling thread and may block. When this method returns
     * normally, the transport acknowledges the snapshot to the sender.
     *
     * @param from the sender's member ID
     * @param header the header passed to {@link Transport#sendSnapshot}
     * @param body the snapshot content. Each read verifies the data and throws if the sender
     *     aborted or disconnected, so end of stream always means that the snapshot is complete
     * @throws IOException if the snapshot cannot be accepted; its message becomes part of the
     *     message of the sender's exception
     */
    void onSnapshot(long from, byte[] header, InputStream body) throws IOException;

    /** Reports that messages to a peer have been dropped since the previous call. */
    void onUnreachable(long to);

    /**
     * Reports that the process of a peer appears to have exited: the connection that carried its
     * messages has closed, and a new connection to it was refused. If the peer is the leader, the
     * remaining members then elect another without waiting for the election timeout.
     *
     * <p>The report is optional, and a false one does not affect safety. It can cause an
     * unnecessary election, so a transport must not report a peer that is only slow or silent, that
     * still accepts connections, or whose messages still arrive.
     */
    default void onPeerDown(long memberId) {}

    /**
     * Reports that a peer rejected this member, or that this member rejected a peer. Called for
     * each connection attempt.
     *
     * @param memberId the peer's member ID; 0 if the handshake failed before the peer sent it
     * @param reason the kind of rejection
     * @param explanation a log message that tells the operator what to do next
     */
    void onRejected(long memberId, RejectionReason reason, String explanation);
}
