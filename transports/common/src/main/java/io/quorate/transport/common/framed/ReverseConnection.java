package io.quorate.transport.common.framed;

import static java.lang.System.Logger.Level.DEBUG;

import io.quorate.api.common.MemberUrl;
import io.quorate.spi.transport.Peer;

import org.jspecify.annotations.Nullable;

import java.io.IOException;

/**
 * A connection that this member dials to receive the messages of a peer that has not dialed it, for
 * example because the peer's DNS cache still holds an old address. As in etcd, two members can
 * therefore exchange messages if either can dial the other (ADR 12). After the handshake, the roles
 * are those of an ordinary message connection, swapped. Thread-safe.
 */
final class ReverseConnection {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.common");

    private volatile @Nullable FramedConnection connection;
    private volatile boolean cancelled;

    /** Dials a peer and receives its messages until the connection ends. Called once. */
    void run(Peer peer, MemberUrl url, PeerDialer dialer, MessageReceiver receiver) {
        try (FramedConnection newConnection =
                dialer.dial(peer, url, Handshake.ConnectionType.REVERSE)) {
            connection = newConnection;
            // Checked after the assignment, so that a concurrent cancel() cannot miss it.
            if (!cancelled) receiver.receive(peer.memberId(), newConnection);
        } catch (IOException e) {
            // The link to the peer reports the failures and rejections that matter.
            LOG.log(
                    DEBUG,
                    () -> "reverse connection to peer %x ended: %s".formatted(peer.memberId(), e));
        }
    }

    /** Returns whether the handshake has succeeded. */
    boolean wasEstablished() {
        return connection != null;
    }

    /** Closes the connection, now or as soon as it is established. */
    void cancel() {
        cancelled = true;
        FramedConnection activeConnection = connection;
        if (activeConnection != null) activeConnection.close();
    }
}
