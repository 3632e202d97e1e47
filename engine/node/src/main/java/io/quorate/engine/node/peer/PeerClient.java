package io.quorate.engine.node.peer;

import io.quorate.engine.node.codec.PeerCall;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.v2store.V2StoreHash;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the requests between members that are not Raft messages. {@code PeerService} is the
 * receiving side. The server implements this interface over HTTP, and the simulator over its own
 * network. {@link TransportPeerClient} wraps either. It is not a plugin SPI. Thread-safe.
 *
 * <p>No method blocks. Every future completes within a bounded time, possibly on a thread of the
 * client, and cancelling it aborts the request. It fails with one of these exceptions, which is not
 * wrapped:
 *
 * <ul>
 *   <li>an {@link io.quorate.engine.state.model.EtcdException}, only where the method says so;
 *   <li>an {@link UnsupportedRequestException} if the peer lacks the request, as etcd does for
 *       some;
 *   <li>any other {@link java.io.IOException} if the peer is unreachable, or cannot serve the
 *       request now. The request may have taken effect.
 * </ul>
 */
public interface PeerClient extends AutoCloseable {
    /** The maximum number of leases for {@link #renewAll}, which makes a request of 32 KiB. */
    int MAX_BATCH_SIZE = PeerCall.MAX_VALUES;

    /** How many renewal requests can be in flight to one peer. Other requests do not count. */
    int MAX_CONCURRENT_RENEWALS = 32;

    /** The errors with which a leader rejects a promotion. */
    Set<EtcdError> PROMOTION_ERRORS =
            Set.of(
                    EtcdError.MEMBER_NOT_FOUND,
                    EtcdError.MEMBER_NOT_LEARNER,
                    EtcdError.LEARNER_NOT_READY,
                    EtcdError.NOT_ENOUGH_STARTED);

    /** Renews a lease. The result is its TTL in seconds, or 0 if it does not exist. */
    CompletableFuture<Long> renew(Member leader, long leaseId);

    /**
     * Renews up to {@link #MAX_BATCH_SIZE} leases. The result has, in the same order, the TTL in
     * seconds, 0 for an unknown lease, or a negative number if the renewal should be retried. This
     * request has no HTTP form, and is unsupported by default.
     */
    default CompletableFuture<long[]> renewAll(Member leader, long[] leaseIds) {
        return CompletableFuture.failedFuture(new UnsupportedRequestException("batch renewal"));
    }

    /** Returns whether a leader has advertised that it supports {@link #renewAll}. */
    default boolean advertisesBatches(Member leader) {
        return false;
    }

    /** Queries the remaining time of a lease. The result is empty if it does not exist. */
    CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(Member leader, long leaseId);

    /**
     * Promotes a learner. May fail with one of the {@link #PROMOTION_ERRORS}.
     *
     * @param token the caller's auth token, which the leader verifies; empty for none
     */
    CompletableFuture<Void> promote(Member leader, long learnerId, String token);

    /**
     * Checks whether a learner may be promoted, and changes nothing. May fail with one of the
     * {@link #PROMOTION_ERRORS}. This request has no HTTP form, and is unsupported by default.
     */
    default CompletableFuture<Void> checkPromotion(Member leader, long learnerId) {
        return CompletableFuture.failedFuture(new UnsupportedRequestException("promotion check"));
    }

    /** Finds out whether a peer runs etcd. */
    CompletableFuture<Boolean> runsEtcd(Member peer);

    /** Returns the etcd release that a peer runs or implements, such as {@code 3.7.3}. */
    CompletableFuture<String> version(Member peer);

    /** Returns the hash of a peer's keys at a revision; 0 is the current one. */
    CompletableFuture<KvHash> hashKv(Member peer, long revision);

    /**
     * Returns the hash of a peer's v2 store at a recent index; 0 is the current one. etcd does not
     * support this request.
     */
    CompletableFuture<V2StoreHash> hashV2(Member peer, long index);

    /** Returns a peer's replication progress. etcd does not support this request. */
    CompletableFuture<PeerProgress> progress(Member peer);

    /**
     * Returns the body of a peer's response to a GET, which has at most 1 MiB. It serves the
     * support archive, and is unsupported by default.
     */
    default CompletableFuture<byte[]> fetch(Member peer, String path, Duration timeout) {
        return CompletableFuture.failedFuture(new UnsupportedRequestException(path));
    }

    /** Fails the requests in flight and all later ones. Idempotent. */
    @Override
    void close();
}
