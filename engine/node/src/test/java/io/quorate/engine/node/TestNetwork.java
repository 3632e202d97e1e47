package io.quorate.engine.node;

import io.quorate.engine.node.peer.TransportFactory;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportHandler;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/** An in-memory network with fault injection. */
public final class TestNetwork implements AutoCloseable {
    private final Map<Long, Endpoint> endpoints = new ConcurrentHashMap<>();

    /**
     * The offset at which a snapshot is stalled or fails; less than the size of any test snapshot.
     */
    private static final long INTERRUPT_AFTER_BYTES = 1000;

    private final Map<Long, CountDownLatch> snapshotLatches = new ConcurrentHashMap<>();
    private final Map<Long, AtomicInteger> snapshotFailures = new ConcurrentHashMap<>();
    private final Map<Long, AtomicInteger> snapshotCounts = new ConcurrentHashMap<>();
    private final Set<Long> isolatedMembers = ConcurrentHashMap.newKeySet();
    private final Set<Long> blackholedMembers = ConcurrentHashMap.newKeySet();
    private final Map<Long, Integer> maxMessageBytes = new ConcurrentHashMap<>();
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private final LongSupplier nanoTime;

    /** Creates a network that records connection times with the given monotonic clock. */
    TestNetwork(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Returns the transport factory for a member. */
    TransportFactory transportFactory() {
        return (clusterId, self, handler) -> {
            Endpoint endpoint = new Endpoint(self.memberId(), handler);
            endpoints.put(self.memberId(), endpoint);
            return endpoint;
        };
    }

    /** Delivers a crafted message as if it came from the given member. */
    public void inject(long from, long to, byte[] message) {
        endpoints.get(from).send(to, message);
    }

    /** Drops all messages to and from a member until {@link #rejoin}. */
    void isolate(long memberId) {
        isolatedMembers.add(memberId);
    }

    void rejoin(long memberId) {
        isolatedMembers.remove(memberId);
    }

    /** Waits until a member has received all messages sent to it so far. */
    void awaitDelivery(long memberId) {
        TestMember.await(deliveryFuture(memberId));
    }

    /**
     * Returns a future for {@link #awaitDelivery}. It is already complete if the member is closed.
     */
    CompletableFuture<Void> deliveryFuture(long memberId) {
        Endpoint endpoint = endpoints.get(memberId);
        if (endpoint == null) return CompletableFuture.completedFuture(null);
        try {
            return CompletableFuture.runAsync(() -> {}, endpoint.inbox);
        } catch (RejectedExecutionException closed) {
            return CompletableFuture.completedFuture(null);
        }
    }

    /** Delays messages to a member until the latch opens. */
    void holdMessages(long memberId, CountDownLatch latch) {
        endpoints
                .get(memberId)
                .inbox
                .submit(() -> {
                    latch.await();
                    return null;
                });
    }

    /** Silently drops messages to a member until {@link #removeBlackhole}. */
    void blackhole(long memberId) {
        blackholedMembers.add(memberId);
    }

    void removeBlackhole(long memberId) {
        blackholedMembers.remove(memberId);
    }

    /** Returns the size of the largest message sent to a member. */
    int maxMessageBytesTo(long memberId) {
        return maxMessageBytes.getOrDefault(memberId, 0);
    }

    /** Stalls snapshots to a member midway until the latch opens. */
    void holdSnapshots(long memberId, CountDownLatch latch) {
        snapshotLatches.put(memberId, latch);
    }

    /** Makes the next {@code count} snapshots to a member fail midway. */
    void failSnapshots(long memberId, int count) {
        snapshotFailures.put(memberId, new AtomicInteger(count));
    }

    /** Returns the number of snapshot transfers to a member that have started. */
    int snapshotCountTo(long memberId) {
        return snapshotCounts.getOrDefault(memberId, new AtomicInteger()).get();
    }

    private InputStream withFaults(long to, InputStream in) throws IOException {
        snapshotCounts.computeIfAbsent(to, id -> new AtomicInteger()).incrementAndGet();
        CountDownLatch latch = snapshotLatches.get(to);
        AtomicInteger failures = snapshotFailures.get(to);
        boolean shouldFail = failures != null && failures.getAndDecrement() > 0;
        return new FilterInputStream(in) {
            private long remaining = INTERRUPT_AFTER_BYTES;

            @Override
            public int read() throws IOException {
                byte[] singleByte = new byte[1];
                return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xff;
            }

            @Override
            public int read(byte[] target, int from, int length) throws IOException {
                int read = super.read(target, from, (int) Math.min(length, Math.max(1, remaining)));
                remaining -= read;
                if (remaining <= 0 && shouldFail) {
                    throw new IOException("injected snapshot failure");
                }
                if (remaining <= 0 && latch != null) {
                    await(latch);
                }
                return read;
            }
        };
    }

    private static void await(CountDownLatch latch) throws IOException {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IOException("the network is closing", e);
        }
    }

    private boolean isReachable(long from, long to) {
        return endpoints.containsKey(to)
                && !isolatedMembers.contains(from)
                && !isolatedMembers.contains(to);
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }

    private final class Endpoint implements Transport {
        private final long id;
        private final TransportHandler handler;
        private final Map<Long, Long> connectedSinceByPeer = new ConcurrentHashMap<>();
        private final ExecutorService inbox =
                Executors.newSingleThreadExecutor(Thread.ofVirtual().factory());

        Endpoint(long id, TransportHandler handler) {
            this.id = id;
            this.handler = handler;
        }

        @Override
        public void putPeer(Peer peer) {
            connectedSinceByPeer.put(peer.memberId(), nanoTime.getAsLong());
        }

        @Override
        public void removePeer(long memberId) {
            connectedSinceByPeer.remove(memberId);
        }

        @Override
        public void send(long to, byte[] message) {
            Endpoint target = endpoints.get(to);
            if (!connectedSinceByPeer.containsKey(to)) {
                return;
            }
            if (!isReachable(id, to)) {
                handler.onUnreachable(to);
                return;
            }
            if (blackholedMembers.contains(to)) {
                return;
            }
            maxMessageBytes.merge(to, message.length, Math::max);
            try {
                target.inbox.execute(() -> {
                    if (isReachable(id, to)) {
                        if (target.handler.admit(asPeer()).isEmpty()) {
                            target.handler.onMessage(id, message);
                        } else {
                            handler.onRejected(to, RejectionReason.REMOVED, "removed");
                        }
                    }
                });
            } catch (RejectedExecutionException e) {
                handler.onUnreachable(to);
            }
        }

        private Peer asPeer() {
            return new Peer(id, List.of("http://member:" + id));
        }

        @Override
        public CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body) {
            CompletableFuture<Void> sendFuture = new CompletableFuture<>();
            executor.execute(() -> {
                try (body;
                        PipedOutputStream out = new PipedOutputStream();
                        PipedInputStream in = new PipedInputStream(out, 1 << 16)) {
                    if (!isReachable(id, to)) {
                        throw new IOException("the peer is partitioned");
                    }
                    CompletableFuture<Void> writeFuture =
                            CompletableFuture.runAsync(() -> write(body, out), executor);
                    endpoints.get(to).handler.onSnapshot(id, header, withFaults(to, in));
                    writeFuture.join();
                    sendFuture.complete(null);
                } catch (IOException | RuntimeException e) {
                    sendFuture.completeExceptionally(
                            new TransportException("failed to send snapshot", e));
                }
            });
            return sendFuture;
        }

        private static void write(SnapshotBody body, PipedOutputStream out) {
            try (out) {
                body.writeTo(out);
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        }

        @Override
        public OptionalLong connectedSince(long memberId) {
            Long since = connectedSinceByPeer.get(memberId);
            return since == null || !isReachable(id, memberId)
                    ? OptionalLong.empty()
                    : OptionalLong.of(since);
        }

        @Override
        public List<InetSocketAddress> addresses() {
            return List.of();
        }

        @Override
        public void close() {
            endpoints.remove(id, this);
            inbox.shutdown();
        }
    }
}
