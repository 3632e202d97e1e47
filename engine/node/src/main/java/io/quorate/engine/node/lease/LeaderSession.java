package io.quorate.engine.node.lease;

import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.UnsupportedRequestException;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Forwards lease requests to one leader, until that member is no longer the leader. Thread-safe; no
 * method blocks.
 *
 * <p>Renewals that arrive while several requests are in flight are sent together. A leader that
 * does not support that (etcd) gets one request per renewal, many at a time.
 *
 * <p>A future fails with an {@link IOException} if the request may be retried: the leader is
 * unreachable, is no longer the leader, or cannot decide yet.
 */
final class LeaderSession {
    /** Each batch takes a connection. With all in use, a renewal waits for the next response. */
    private static final int MAX_BATCHES_IN_FLIGHT = 8;

    /** Keeps the batches of four followers within what the leader accepts at a time. */
    private static final int MAX_RENEWALS_IN_FLIGHT = 2 * PeerClient.MAX_BATCH_SIZE;

    /**
     * Maximum number of renewals waiting to be sent; further renewals fail with TOO_MANY_REQUESTS.
     */
    private static final int MAX_QUEUED_RENEWALS = 1 << 17;

    private final Member leader;
    private final PeerClient client;

    // Guarded by this. Futures are completed without holding the lock.
    private final Queue<Renewal> queue = new ArrayDeque<>();
    private final Set<CompletableFuture<?>> requests = new LinkedHashSet<>();
    private boolean batchingSupported = true;
    private int renewalRequestsInFlight;
    private int renewalsInFlight;
    private boolean closed;

    private record Renewal(long leaseId, CompletableFuture<Long> ttlFuture) {}

    LeaderSession(Member leader, PeerClient client) {
        this.leader = leader;
        this.client = client;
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
        }
        sendQueued();
        return renewal.ttlFuture;
    }

    /** Queries the remaining time of a lease; the result is empty if it does not exist. */
    CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long leaseId) {
        return track(client.timeToLive(leader, leaseId));
    }

    /**
     * Fails all queued, in-flight and future requests. A paused or partitioned leader does not
     * close its connections, so leases would otherwise expire while their renewals waited for the
     * request timeout.
     */
    void close() {
        List<CompletableFuture<?>> abortedRequests;
        synchronized (this) {
            closed = true;
            abortedRequests = List.copyOf(requests);
        }
        abortedRequests.forEach(request -> request.cancel(true));
    }

    private void sendQueued() {
        while (true) {
            boolean useBatch;
            List<Renewal> renewals;
            synchronized (this) {
                // A member that catches up may learn of a leader before it records its role.
                useBatch = batchingSupported || client.advertisesBatches(leader);
                int limit = useBatch ? MAX_BATCHES_IN_FLIGHT : PeerClient.MAX_CONCURRENT_RENEWALS;
                int count = Math.min(queue.size(), useBatch ? PeerClient.MAX_BATCH_SIZE : 1);
                if (count == 0 || renewalRequestsInFlight >= limit) return;
                if (renewalsInFlight + count > MAX_RENEWALS_IN_FLIGHT) return;
                renewals = drain(count);
                renewalRequestsInFlight++;
                renewalsInFlight += renewals.size();
            }
            long[] ids = renewals.stream().mapToLong(Renewal::leaseId).toArray();
            CompletableFuture<long[]> response =
                    useBatch
                            ? track(client.renewAll(leader, ids))
                            : track(client.renew(leader, ids[0]))
                                    .thenApply(ttl -> new long[] {ttl});
            response.whenComplete((ttls, thrown) -> {
                if (thrown == null) complete(renewals, ttls);
                else onFailure(renewals, useBatch, thrown);
                synchronized (this) {
                    renewalRequestsInFlight--;
                    renewalsInFlight -= ids.length;
                }
                sendQueued();
            });
        }
    }

    private synchronized List<Renewal> drain(int limit) {
        List<Renewal> renewals = new ArrayList<>();
        while (renewals.size() < limit && !queue.isEmpty()) renewals.add(queue.remove());
        return renewals;
    }

    private static void complete(List<Renewal> renewals, long[] ttls) {
        IOException deferral = null;
        for (int i = 0; i < ttls.length; i++) {
            if (ttls[i] >= 0) {
                renewals.get(i).ttlFuture.complete(ttls[i]);
            } else {
                if (deferral == null) deferral = new IOException("the leader deferred the renewal");
                renewals.get(i).ttlFuture.completeExceptionally(deferral);
            }
        }
    }

    private void onFailure(List<Renewal> renewals, boolean wasBatch, Throwable thrown) {
        if (wasBatch && thrown instanceof UnsupportedRequestException) {
            synchronized (this) {
                batchingSupported = false;
                queue.addAll(renewals);
            }
            return;
        }
        // The queued renewals would fail in the same way, each after its own timeout.
        renewals.addAll(drain(Integer.MAX_VALUE));
        renewals.forEach(renewal -> renewal.ttlFuture.completeExceptionally(thrown));
    }

    /** Lets {@link #close} abort a request, and returns its outcome. */
    private <T> CompletableFuture<T> track(CompletableFuture<T> request) {
        boolean isClosed;
        synchronized (this) {
            isClosed = closed;
            requests.add(request);
        }
        if (isClosed) request.cancel(true);
        var outcome = new CompletableFuture<T>();
        request.whenComplete((response, thrown) -> {
            synchronized (this) {
                requests.remove(request);
            }
            if (thrown == null) outcome.complete(response);
            else if (request.isCancelled())
                outcome.completeExceptionally(new IOException("the leader has changed"));
            else outcome.completeExceptionally(request.exceptionNow());
        });
        return outcome;
    }
}
