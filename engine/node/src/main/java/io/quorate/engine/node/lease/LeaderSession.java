package io.quorate.engine.node.lease;

import io.quorate.api.http.client.Request;
import io.quorate.engine.node.peer.PeerHttpClient;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Forwards lease requests to one leader over its peer URLs, until that member is no longer the
 * leader. Thread-safe; no method blocks.
 *
 * <p>Renewals that arrive while earlier ones are in flight are sent together to {@code POST
 * /leases/batch}. A leader without that endpoint (etcd, or an earlier Quorate) gets one {@code POST
 * /leases} per renewal, on several connections.
 *
 * <p>A future fails with an {@link IOException} if the request may be retried: the leader is
 * unreachable, is no longer the leader, or cannot decide yet.
 */
final class LeaderSession {
    /** With two batches in flight, one slow response does not block all renewals. */
    private static final int MAX_BATCHES_IN_FLIGHT = 2;

    /** Renewals that wait to be sent; further ones fail with TOO_MANY_REQUESTS. */
    private static final int MAX_QUEUED_RENEWALS = 1 << 17;

    /** The body of the 404 response for an unknown lease, as opposed to an unknown path. */
    private static final String NOT_FOUND = "lease not found";

    private final Member leader;
    private final PeerHttpClient renewals;
    private final PeerHttpClient queries;
    private final Executor executor;

    // Guarded by this. Futures are completed without the monitor.
    private final Queue<Renewal> queue = new ArrayDeque<>();
    private final Set<Thread> blocked = new HashSet<>();
    private boolean batching = true;
    private int senders;
    private boolean closed;

    private record Renewal(long lease, CompletableFuture<Long> ttl) {}

    /**
     * Creates a session.
     *
     * @param renewals a connection pool that other requests cannot exhaust
     * @param queries the client for time-to-live requests
     * @param executor runs each task on its own thread, which may be interrupted
     */
    LeaderSession(
            Member leader, PeerHttpClient renewals, PeerHttpClient queries, Executor executor) {
        this.leader = leader;
        this.renewals = renewals;
        this.queries = queries;
        this.executor = executor;
    }

    /** Returns whether this session reaches the given member at its current peer URLs. */
    boolean isSessionWith(Member member) {
        return member.id() == leader.id() && member.peerUrls().equals(leader.peerUrls());
    }

    /** Renews a lease; the result is its TTL in seconds, or 0 if it does not exist. */
    CompletableFuture<Long> renew(long lease) {
        var renewal = new Renewal(lease, new CompletableFuture<>());
        synchronized (this) {
            if (queue.size() >= MAX_QUEUED_RENEWALS) {
                return CompletableFuture.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
            }
            queue.add(renewal);
            startSender();
        }
        return renewal.ttl;
    }

    /** Queries the remaining time of a lease; the result is empty if it does not exist. */
    CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long lease) {
        var time = new CompletableFuture<Optional<LeaseTimeToLive>>();
        executor.execute(() -> {
            try {
                Optional<byte[]> body =
                        postForLease(
                                queries,
                                "/leases/internal",
                                LeaseMessageCodec.encodeTimeToLiveRequest(lease));
                time.complete(
                        body.isPresent()
                                ? Optional.of(
                                        LeaseMessageCodec.decodeTimeToLiveResponse(body.get()))
                                : Optional.empty());
            } catch (IOException | RuntimeException e) {
                time.completeExceptionally(e);
            }
        });
        return time;
    }

    /**
     * Fails all requests, queued, in flight and future. A paused or partitioned leader closes no
     * connection, and leases would expire while their renewals waited for the request timeout.
     */
    synchronized void close() {
        closed = true;
        blocked.forEach(Thread::interrupt);
    }

    private synchronized void startSender() {
        if (senders < (batching ? MAX_BATCHES_IN_FLIGHT : PeerHttpClient.MAX_CONNECTIONS)) {
            senders++;
            executor.execute(this::sendQueued);
        }
    }

    private void sendQueued() {
        while (true) {
            boolean batch;
            List<Renewal> drained;
            synchronized (this) {
                if (queue.isEmpty()) {
                    senders--;
                    return;
                }
                batch = batching;
                drained = drain(batch ? LeaseMessageCodec.MAX_BATCH_SIZE : 1);
                if (!queue.isEmpty()) startSender();
            }
            try {
                if (batch) sendBatch(drained);
                else sendOne(drained.getFirst());
            } catch (IOException | RuntimeException e) {
                // The queued renewals would fail in the same way, each after its own timeout.
                drained.addAll(drain(Integer.MAX_VALUE));
                drained.forEach(renewal -> renewal.ttl.completeExceptionally(e));
            }
        }
    }

    private synchronized List<Renewal> drain(int limit) {
        List<Renewal> drained = new ArrayList<>();
        while (drained.size() < limit && !queue.isEmpty()) drained.add(queue.remove());
        return drained;
    }

    private void sendBatch(List<Renewal> batch) throws IOException {
        byte[] request =
                LeaseMessageCodec.encodeBatch(batch.stream().mapToLong(Renewal::lease).toArray());
        byte[] response;
        try {
            response = post(renewals, "/leases/batch", "application/octet-stream", request);
        } catch (PeerHttpClient.HttpStatusException e) {
            // 403 and 405 come from a reverse proxy that passes only etcd's paths.
            if (e.status() < 403 || e.status() > 405) throw e;
            synchronized (this) {
                batching = false;
                queue.addAll(batch);
            }
            return;
        }
        long[] ttls = LeaseMessageCodec.decodeBatchResponse(response, batch.size());
        IOException undecided = null;
        for (int i = 0; i < ttls.length; i++) {
            if (ttls[i] >= 0) {
                batch.get(i).ttl.complete(ttls[i]);
            } else {
                if (undecided == null) {
                    undecided = new IOException("the leader deferred the renewal");
                }
                batch.get(i).ttl.completeExceptionally(undecided);
            }
        }
    }

    private void sendOne(Renewal renewal) throws IOException {
        Optional<byte[]> body =
                postForLease(
                        renewals, "/leases", LeaseMessageCodec.encodeRenewRequest(renewal.lease));
        renewal.ttl.complete(
                body.isPresent() ? LeaseMessageCodec.decodeRenewResponse(body.get()) : 0);
    }

    /** Returns empty if the lease does not exist. */
    private Optional<byte[]> postForLease(PeerHttpClient pool, String path, byte[] body)
            throws IOException {
        try {
            return Optional.of(post(pool, path, "application/protobuf", body));
        } catch (PeerHttpClient.HttpStatusException e) {
            if (e.body().equals(NOT_FOUND)) return Optional.empty();
            throw e;
        }
    }

    /** Sends a request that {@link #close} can abort. */
    private byte[] post(PeerHttpClient pool, String path, String type, byte[] body)
            throws IOException {
        Request request = pool.request("POST", path).withBody(type, body).asIdempotent();
        synchronized (this) {
            if (closed) throw new InterruptedIOException("the leader has changed");
            blocked.add(Thread.currentThread());
        }
        try {
            return pool.send(leader, request);
        } finally {
            synchronized (this) {
                blocked.remove(Thread.currentThread());
                // Dependent stages may run the Raft loop, where an interrupt would close files.
                if (closed) Thread.interrupted();
            }
        }
    }
}
