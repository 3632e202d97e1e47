package io.quorate.engine.server.network;

import static java.lang.System.Logger.Level.INFO;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.spi.transport.HttpConnection;
import io.quorate.spi.transport.HttpFallback;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportHandler;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.LongPredicate;

/**
 * Uses the preferred transport for each peer that speaks it, and etcd's peer protocol for the
 * others (ADR 23). The preferred transport owns the listeners, hands over HTTP connections, and
 * never stops dialing a peer. Thread-safe.
 *
 * <pre>
 * the fallback for a peer
 *
 * starts   when the peer responds to the preferred transport in another protocol, or when it
 *          connects with etcd's protocol while the preferred transport is not connected to it
 * is idle  while the preferred transport is connected to the peer
 * stops    when that has lasted for {@link #GRACE_PERIOD}, or the peer is removed
 * </pre>
 *
 * The fallback has no threads or connections for other peers, and rejects their requests.
 */
final class FallbackTransport implements Transport {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /** Lets the peer, which may be in its reconnect backoff, switch its own direction too. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(2);

    private final TransportHandler handler;
    private final LongPredicate admitsUnknownPeer;
    private final IntConsumer onFallbackPeerCount;
    private final Transport preferred;
    private final Transport fallback;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(
                    MemberScope.virtualThread().name("peer-fallback-timer").factory());

    // Written under the monitor, which is never held while the handler is called.
    private final Map<Long, Peer> peers = new ConcurrentHashMap<>();
    // The peers of the fallback, each with the periodic task that stops it.
    private final Map<Long, Future<?>> fallbackPeers = new ConcurrentHashMap<>();

    /**
     * Opens both transports, or neither if one fails.
     *
     * @param openPreferred opens the preferred transport with the given handlers
     * @param openFallback opens the fallback, without listeners
     * @param admitsUnknownPeer whether to pass a request in etcd's protocol to {@link
     *     TransportHandler#admit} although its sender is not a peer
     * @param onFallbackPeerCount receives the number of peers of the fallback when it changes
     */
    FallbackTransport(
            BiFunction<TransportHandler, HttpFallback, Transport> openPreferred,
            Function<TransportHandler, Transport> openFallback,
            TransportHandler handler,
            LongPredicate admitsUnknownPeer,
            IntConsumer onFallbackPeerCount) {
        this.handler = handler;
        this.admitsUnknownPeer = admitsUnknownPeer;
        this.onFallbackPeerCount = onFallbackPeerCount;
        // The preferred transport opens first, so that its settings apply to shared limits. Its
        // handler uses the transports only for known peers, and there are none yet.
        ThreadFactory threads = MemberScope.daemonThread("peer-http").factory();
        var handover = new Handover(new CompletableFuture<>(), threads);
        this.preferred = openPreferred.apply(new PreferredHandler(), handover);
        try {
            this.fallback = openFallback.apply(new FallbackHandler());
        } catch (RuntimeException e) {
            handover.fallback().completeExceptionally(e);
            preferred.close();
            throw e;
        }
        handover.fallback().complete(fallback);
    }

    @Override
    public synchronized void putPeer(Peer peer) {
        peers.put(peer.memberId(), peer);
        preferred.putPeer(peer);
        if (fallbackPeers.containsKey(peer.memberId())) fallback.putPeer(peer);
    }

    @Override
    public synchronized void removePeer(long memberId) {
        peers.remove(memberId);
        preferred.removePeer(memberId);
        stopFallback(memberId);
    }

    private synchronized void startFallback(long memberId) {
        Peer peer = peers.get(memberId);
        if (peer == null || fallbackPeers.containsKey(memberId) || timer.isShutdown()) return;
        long period = GRACE_PERIOD.toNanos();
        fallbackPeers.put(
                memberId,
                timer.scheduleWithFixedDelay(
                        () -> stopFallbackIfIdle(memberId), period, period, NANOSECONDS));
        fallback.putPeer(peer);
        reportChange("peer uses another transport; falling back to rafthttp", memberId);
    }

    private void stopFallbackIfIdle(long memberId) {
        long now = System.nanoTime();
        long connectedNanos = now - preferred.connectedSince(memberId).orElse(now);
        if (connectedNanos >= GRACE_PERIOD.toNanos()) stopFallback(memberId);
    }

    private synchronized void stopFallback(long memberId) {
        Future<?> stopTask = fallbackPeers.remove(memberId);
        if (stopTask == null) return;
        stopTask.cancel(false);
        fallback.removePeer(memberId);
        reportChange("stopped falling back to rafthttp", memberId);
    }

    private void reportChange(String message, long memberId) {
        LOG.log(INFO, message, LogFields.of("remote-peer-id", Long.toHexString(memberId)));
        onFallbackPeerCount.accept(fallbackPeers.size());
    }

    /** Returns whether messages to a peer are currently sent with the fallback. */
    boolean usesFallback(long memberId) {
        return fallbackPeers.containsKey(memberId) && preferred.connectedSince(memberId).isEmpty();
    }

    private Transport transportFor(long memberId) {
        return usesFallback(memberId) ? fallback : preferred;
    }

    @Override
    public void send(long to, byte[] message) {
        transportFor(to).send(to, message);
    }

    @Override
    public void sendAll(long to, List<byte[]> messages) {
        transportFor(to).sendAll(to, messages);
    }

    @Override
    public CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body) {
        return transportFor(to).sendSnapshot(to, header, body);
    }

    @Override
    public OptionalLong connectedSince(long memberId) {
        return transportFor(memberId).connectedSince(memberId);
    }

    @Override
    public List<InetSocketAddress> addresses() {
        return preferred.addresses();
    }

    @Override
    public void close() {
        synchronized (this) {
            timer.shutdownNow();
        }
        try (fallback) {
            preferred.close();
        }
    }

    /** Passes HTTP connections to the fallback, which passes on all but its own requests. */
    private record Handover(CompletableFuture<Transport> fallback, ThreadFactory threads)
            implements HttpFallback {
        @Override
        public void serve(HttpConnection connection) throws IOException {
            fallback.join().serve(connection);
        }

        @Override
        public void serve(InputStream in, OutputStream out) throws IOException {
            StreamSocket.serve(in, out, this, threads);
        }
    }

    /** Passes on what either transport receives. */
    private abstract class ForwardingHandler implements TransportHandler {
        @Override
        public void onMessage(long from, byte[] message) {
            handler.onMessage(from, message);
        }

        @Override
        public void onMessages(long from, List<byte[]> messages) {
            handler.onMessages(from, messages);
        }

        @Override
        public void onSnapshot(long from, byte[] header, InputStream body) throws IOException {
            handler.onSnapshot(from, header, body);
        }

        @Override
        public void onPeerDown(long memberId) {
            handler.onPeerDown(memberId);
        }
    }

    private final class PreferredHandler extends ForwardingHandler {
        @Override
        public Optional<RejectionReason> admit(Peer from) {
            return handler.admit(from);
        }

        @Override
        public void onUnreachable(long to) {
            if (!usesFallback(to)) handler.onUnreachable(to);
        }

        @Override
        public void onRejected(long memberId, RejectionReason reason, String explanation) {
            if (reason == RejectionReason.OTHER_TRANSPORT && peers.containsKey(memberId)) {
                startFallback(memberId);
            } else {
                handler.onRejected(memberId, reason, explanation);
            }
        }
    }

    private final class FallbackHandler extends ForwardingHandler {
        @Override
        public Optional<RejectionReason> admit(Peer from) {
            long id = from.memberId();
            boolean needsFallback =
                    peers.containsKey(id)
                            ? fallbackPeers.containsKey(id)
                                    || preferred.connectedSince(id).isEmpty()
                            : admitsUnknownPeer.test(id);
            if (!needsFallback) return Optional.of(RejectionReason.OTHER_TRANSPORT);
            Optional<RejectionReason> rejection = handler.admit(from);
            if (rejection.isEmpty()) startFallback(id);
            return rejection;
        }

        @Override
        public void onUnreachable(long to) {
            if (usesFallback(to)) handler.onUnreachable(to);
        }

        @Override
        public void onRejected(long memberId, RejectionReason reason, String explanation) {
            if (reason != RejectionReason.OTHER_TRANSPORT || usesFallback(memberId)) {
                handler.onRejected(memberId, reason, explanation);
            }
        }
    }
}
