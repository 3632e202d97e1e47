package io.quorate.engine.server.network;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.PeerRouting;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Gives a transport the URLs that a {@link PeerRouting} selects for each peer. Thread-safe. */
record RoutedTransport(Transport delegate, PeerRouting routing) implements Transport {
    @Override
    public void putPeer(Peer peer) {
        List<String> urls =
                peer.urls().stream().flatMap(url -> routes(url).stream()).distinct().toList();
        delegate.putPeer(new Peer(peer.memberId(), urls));
    }

    /** Leaves an invalid URL for the transport to report. */
    private List<String> routes(String url) {
        return MemberUrl.tryParse(url)
                .map(parsed -> MemberUrl.toStrings(routing.routes(parsed)))
                .orElse(List.of(url));
    }

    @Override
    public void removePeer(long memberId) {
        delegate.removePeer(memberId);
    }

    @Override
    public void send(long to, byte[] message) {
        delegate.send(to, message);
    }

    @Override
    public void sendAll(long to, List<byte[]> messages) {
        delegate.sendAll(to, messages);
    }

    @Override
    public CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body) {
        return delegate.sendSnapshot(to, header, body);
    }

    @Override
    public OptionalLong connectedSince(long memberId) {
        return delegate.connectedSince(memberId);
    }

    @Override
    public List<InetSocketAddress> addresses() {
        return delegate.addresses();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
