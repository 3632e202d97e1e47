package io.quorate.transport.common;

import io.quorate.api.common.HostLookup;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.ChannelSocket;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.TransportHandler;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds out whether the process of a peer has exited, after the connection that carried its
 * messages has closed; see {@link TransportHandler#onPeerDown}. It dials the peer's addresses and
 * sends nothing, so a probe needs no TLS handshake. Thread-safe.
 */
public final class PeerDownDetector {
    /**
     * How long an accepted connection must stay open. The kernel closes the sockets of a killed
     * process one by one, so its listener may still accept a connection and then reset it.
     */
    private static final int SETTLE_MILLIS = 200;

    /** Limits the probes through a proxy, which accepts and closes every connection. */
    private static final int MAX_ATTEMPTS = 3;

    private enum Outcome {
        REFUSED,
        /** The connection stayed open, or the attempt timed out. */
        POSSIBLY_ALIVE,
        /** The connection was closed, or this host has no route to the address. */
        INCONCLUSIVE
    }

    private interface Dialer {
        Socket dial() throws IOException;
    }

    private final TransportHandler handler;
    private final int connectTimeoutMillis;
    private final Set<Long> probedIds = ConcurrentHashMap.newKeySet();

    /**
     * Creates a detector.
     *
     * @param handler receives the reports; a probe may outlive the transport by its timeouts
     */
    public PeerDownDetector(GuardedHandler handler, TransportSettings settings) {
        this.handler = handler;
        this.connectTimeoutMillis = (int) settings.connectTimeout().toMillis();
    }

    /** Probes a peer in the background, unless it is already being probed. */
    public void onConnectionClosed(Peer peer) {
        if (!probedIds.add(peer.memberId())) return;
        MemberScope.virtualThread()
                .name("peer-probe")
                .start(() -> {
                    try {
                        if (isDown(peer)) handler.onPeerDown(peer.memberId());
                    } finally {
                        probedIds.remove(peer.memberId());
                    }
                });
    }

    /** Returns whether an address refuses connections, and the peer may be alive at no other. */
    private boolean isDown(Peer peer) {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            Set<Outcome> outcomes = EnumSet.noneOf(Outcome.class);
            for (MemberUrl url : PeerUrls.validUrls(peer)) probe(url, outcomes);
            if (outcomes.contains(Outcome.POSSIBLY_ALIVE)) return false;
            if (outcomes.contains(Outcome.REFUSED)) return true;
        }
        return false;
    }

    private void probe(MemberUrl url, Set<Outcome> outcomes) {
        if (url.isUnixSocket()) {
            outcomes.add(
                    probe(() -> ChannelSocket.connect(url.socketPath(), connectTimeoutMillis)));
            return;
        }
        try {
            for (InetAddress address : HostLookup.addresses(url.host())) {
                outcomes.add(probe(() -> connect(new InetSocketAddress(address, url.port()))));
            }
        } catch (UnknownHostException e) {
            outcomes.add(Outcome.INCONCLUSIVE);
        }
    }

    private static Outcome probe(Dialer dialer) {
        try (Socket socket = dialer.dial()) {
            socket.setSoTimeout(SETTLE_MILLIS);
            return socket.getInputStream().read() < 0
                    ? Outcome.INCONCLUSIVE
                    : Outcome.POSSIBLY_ALIVE;
        } catch (ConnectException e) {
            return Outcome.REFUSED;
        } catch (SocketTimeoutException e) {
            return Outcome.POSSIBLY_ALIVE;
        } catch (IOException e) {
            return Outcome.INCONCLUSIVE;
        }
    }

    private Socket connect(InetSocketAddress address) throws IOException {
        Socket socket = new Socket();
        try {
            socket.connect(address, connectTimeoutMillis);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }
}
