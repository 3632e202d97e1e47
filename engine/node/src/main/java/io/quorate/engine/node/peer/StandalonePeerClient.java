package io.quorate.engine.node.peer;

import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.v2store.V2StoreHash;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The client of a member without a network, for which every peer is unreachable. */
public final class StandalonePeerClient implements PeerClient {
    @Override
    public CompletableFuture<Long> renew(Member leader, long leaseId) {
        return unreachable();
    }

    @Override
    public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(Member leader, long leaseId) {
        return unreachable();
    }

    @Override
    public CompletableFuture<Void> promote(Member leader, long learnerId, String token) {
        return unreachable();
    }

    @Override
    public CompletableFuture<Boolean> runsEtcd(Member peer) {
        return unreachable();
    }

    @Override
    public CompletableFuture<String> version(Member peer) {
        return unreachable();
    }

    @Override
    public CompletableFuture<KvHash> hashKv(Member peer, long revision) {
        return unreachable();
    }

    @Override
    public CompletableFuture<V2StoreHash> hashV2(Member peer, long index) {
        return unreachable();
    }

    @Override
    public CompletableFuture<PeerProgress> progress(Member peer) {
        return unreachable();
    }

    @Override
    public void close() {}

    private static <T> CompletableFuture<T> unreachable() {
        return CompletableFuture.failedFuture(new IOException("this member has no peer network"));
    }
}
