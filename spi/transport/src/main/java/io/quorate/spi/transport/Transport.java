package io.quorate.spi.transport;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Carries opaque messages and snapshots between cluster members. Thread-safe.
 *
 * <p>Contract:
 *
 * <ul>
 *   <li>{@link #send} never blocks and never throws, regardless of the peer's behavior, because the
 *       Raft event loop calls it. Raft tolerates lost, duplicated and reordered messages, so a
 *       transport drops messages that it cannot deliver promptly and reports this through {@link
 *       TransportHandler#onUnreachable}. A failed dial alone need not be reported.
 *   <li>A delivered message is complete, unmodified, and was sent by a member of the same cluster.
 *   <li>Memory use is bounded per peer. A stalled peer does not affect other peers.
 *   <li>The transport reconnects to an unreachable peer, with increasing but bounded backoff, until
 *       the peer is removed.
 *   <li>A connection times out if its peer stops responding or never completes the handshake. A
 *       snapshot does not time out because its receiver takes long to install it.
 *   <li>A member can send to a peer that has not added it, if {@link TransportHandler#admit}
 *       accepts it.
 *   <li>Snapshots are transferred concurrently with messages and never delay them.
 *   <li>A connection to a member of another cluster or with an incompatible version is rejected on
 *       both sides, with a message that tells the operator what to do.
 *   <li>A peer that responds to a dial in another protocol is reported as {@link
 *       RejectionReason#OTHER_TRANSPORT}, with its member ID.
 * </ul>
 */
@Stable(since = "1.0")
public interface Transport extends AutoCloseable {
    /** Adds a peer and starts connecting to it. If the peer is already known, replaces its URLs. */
    void putPeer(Peer peer);

    /**
     * Removes a peer and discards everything queued for it. Also ends its admission, even if it was
     * never added: its inbound connections are closed, or pass {@link TransportHandler#admit}
     * again. A removed member learns of its removal in this way. Unknown IDs are not an error.
     */
    void removePeer(long memberId);

    /**
     * Queues a message for best-effort, at-most-once delivery. Never blocks.
     *
     * @param to the recipient's member ID; the message is dropped unless that peer was added with
     *     {@link #putPeer}
     * @param message the payload; ownership of the array passes to the transport
     */
    void send(long to, byte[] message);

    /**
     * Queues several messages, as if by calling {@link #send} for each in order. A transport may
     * combine them into one write. The caller retains ownership of the list.
     */
    default void sendAll(long to, List<byte[]> messages) {
        for (byte[] message : messages) send(to, message);
    }

    /**
     * Streams a snapshot to a peer, concurrently with messages. Returns immediately; the body is
     * written on a platform thread of the transport. On a virtual thread it would compete with
     * every large client response, and a follower would catch up slowly under load.
     *
     * @param to the recipient's member ID
     * @param header a small header, which the receiver gets before the body
     * @param body closed by the transport once it has been written or the transfer has failed
     * @return a future that completes when the receiver has acknowledged the entire snapshot. It
     *     fails with a {@link TransportException} otherwise, including when the body throws, the
     *     peer is unknown or the transport is closed. The transfer dials the peer if it is not
     *     connected yet
     */
    CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body);

    /**
     * Returns the {@link System#nanoTime} since which messages to the peer have been deliverable,
     * or empty if the peer is not connected.
     */
    OptionalLong connectedSince(long memberId);

    /**
     * Serves a connection that another transport has accepted, until it ends. Blocks. The server
     * calls this only on the transport that implements etcd's peer protocol, which it opens without
     * listen addresses to reach the peers that use another transport.
     *
     * @throws IOException if the connection fails, or the transport does not speak HTTP/1.1
     */
    default void serve(HttpConnection connection) throws IOException {
        throw new IOException("this transport does not serve HTTP/1.1 connections");
    }

    /** Returns the bound addresses, in the order of {@link TransportEnv#listenAddresses()}. */
    List<InetSocketAddress> addresses();

    /**
     * Closes all connections and unbinds the addresses. The handler is not called after this method
     * returns. Idempotent.
     */
    @Override
    void close();
}
