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

    /**
     * Maximum number of renewals waiting to be sent; further renewals fail with TOO_MANY_REQUESTS.
     */
    private static final int MAX_QUEUED_RENEWALS = 1 << 17;

    /** The body of the 404 response for an unknown lease, as opposed to an unknown path. */
    private static final String LEASE_NOT_FOUND_BODY = "lease not found";

    private final Member leader;
    private final PeerHttpClient renewalClient;
    private final PeerHttpClient queryClient;
    private final Executor executor;

    // Guarded by this. Futures are completed without holding the lock.
    private final Queue<Renewal> queue = new ArrayDeque<>();
    private final Set<Thread> blockedThreads = new HashSet<>();
    private boolean batchingSupported = true;
    private int activeSenders;
    private boolean closed;

    private record Renewal(long leaseId, CompletableFuture<Long> ttlFuture) {}

    /**
     * Creates a session.
     *
     * @param renewalClient a connection pool that other requests cannot exhaust
     * @param queryClient the client for time-to-live requests
     * @param executor runs each task on its own thread, which may be interrupted
     */
    LeaderSession(
            Member leader,
            PeerHttpClient renewalClient,
            PeerHttpClient queryClient,
            Executor executor) {
        this.leader = leader;
        this.renewalClient = renewalClient;
        this.queryClient = queryClient;
        this.executor = executor;
    }

    /** Returns whether this session reaches the given member at its current peer URLs. */
    boolean isSessionWith(Member member) {
        return member.id() == leader.id() && member.peerUrls().equals(leader.peerUrls());
    }

    /** Renews a lease; the result is its TTL in seconds, or 0 if it does not exist. */
    CompletableFuture<Long> renew(long leaseId) {
        var renewal = new Renewal(leaseId, new CompletableFuture<>());
        synchronized (this) {
            if (queue.size() >= MAX_QUEUED_RENEWALS) {
                return CompletableFuture.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
            }
            queue.add(renewal);
            startSenderIfBelowLimit();
        }
        return renewal.ttlFuture;
    }

    /** Queries the remaining time of a lease; the result is empty if it does not exist. */
    CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long leaseId) {
        var result = new CompletableFuture<Optional<LeaseTimeToLive>>();
        executor.execute(() -> {
            try {
                Optional<byte[]> body =
                        postForLease(
                                queryClient,
                                "/leases/internal",
                                LeaseMessageCodec.encodeTimeToLiveRequest(leaseId));
                result.complete(
                        body.isPresent()
                                ? Optional.of(
                                        LeaseMessageCodec.decodeTimeToLiveResponse(body.get()))
                                : Optional.empty());
            } catch (IOException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    /**
     * Fails all queued, in-flight and future requests. A paused or partitioned leader does not
     * close its connections, so leases would otherwise expire while their renewals waited for the
     * request timeout.
     */
    synchronized void close() {
        closed = true;
        blockedThreads.forEach(Thread::interrupt);
    }

    private synchronized void startSenderIfBelowLimit() {
        if (activeSenders
                < (batchingSupported ? MAX_BATCHES_IN_FLIGHT : PeerHttpClient.MAX_CONNECTIONS)) {
            activeSenders++;
            executor.execute(this::sendQueued);
        }
    }

    private void sendQueued() {
        while (true) {
            boolean useBatch;
            List<Renewal> renewals;
            synchronized (this) {
                if (queue.isEmpty()) {
                    activeSenders--;
                    return;
                }
                useBatch = batchingSupported;
                renewals = drain(useBatch ? LeaseMessageCodec.MAX_BATCH_SIZE : 1);
                if (!queue.isEmpty()) startSenderIfBelowLimit();
            }
            try {
                if (useBatch) sendBatch(renewals);
                else sendOne(renewals.getFirst());
            } catch (IOException | RuntimeException e) {
                // The queued renewals would fail in the same way, each after its own timeout.
                renewals.addAll(drain(Integer.MAX_VALUE));
                renewals.forEach(renewal -> renewal.ttlFuture.completeExceptionally(e));
            }
        }
    }

    private synchronized List<Renewal> drain(int limit) {
        List<Renewal> renewals = new ArrayList<>();
        while (renewals.size() < limit && !queue.isEmpty()) renewals.add(queue.remove());
        return renewals;
    }

    private void sendBatch(List<Renewal> batch) throws IOException {
        byte[] request =
                LeaseMessageCodec.encodeBatch(batch.stream().mapToLong(Renewal::leaseId).toArray());
        byte[] response;
        try {
            response = post(renewalClient, "/leases/batch", "application/octet-stream", request);
        } catch (PeerHttpClient.HttpStatusException e) {
            // Fall back to single renewals. 404 means that the leader has no batch endpoint; 403
            // and 405 come from a reverse proxy that passes only etcd's paths.
            if (e.status() < 403 || e.status() > 405) throw e;
            synchronized (this) {
                batchingSupported = false;
                queue.addAll(batch);
            }
            return;
        }
        long[] ttls = LeaseMessageCodec.decodeBatchResponse(response, batch.size());
        IOException deferredError = null;
        for (int i = 0; i < ttls.length; i++) {
            if (ttls[i] >= 0) {
                batch.get(i).ttlFuture.complete(ttls[i]);
            } else {
                if (deferredError == null) {
                    deferredError = new IOException("the leader deferred the renewal");
                }
                batch.get(i).ttlFuture.completeExceptionally(deferredError);
            }
        }
    }

    private void sendOne(Renewal renewal) throws IOException {
        Optional<byte[]> body =
                postForLease(
                        renewalClient,
                        "/leases",
                        LeaseMessageCodec.encodeRenewRequest(renewal.leaseId));
        renewal.ttlFuture.complete(
                body.isPresent() ? LeaseMessageCodec.decodeRenewResponse(body.get()) : 0);
    }

    /**
     * Sends a request for one lease and returns the response body, or empty if the lease does not
     * exist.
     */
    private Optional<byte[]> postForLease(PeerHttpClient client, String path, byte[] body)
            throws IOException {
        try {
            return Optional.of(post(client, path, "application/protobuf", body));
        } catch (PeerHttpClient.HttpStatusException e) {
            if (e.body().equals(LEASE_NOT_FOUND_BODY)) return Optional.empty();
            throw e;
        }
    }

    /** Sends a request that {@link #close} can abort. */
    private byte[] post(PeerHttpClient client, String path, String contentType, byte[] body)
            throws IOException {
        Request request = client.request("POST", path).withBody(contentType, body).asIdempotent();
        synchronized (this) {
            if (closed) throw new InterruptedIOException("the leader has changed");
            blockedThreads.add(Thread.currentThread());
        }
        try {
            return client.send(leader, request);
        } finally {
            synchronized (this) {
                blockedThreads.remove(Thread.currentThread());
                // Clear the interrupt: dependent stages may run the Raft loop, where an interrupt
                // would close files.
                if (closed) Thread.interrupted();
            }
        }
    }
}
