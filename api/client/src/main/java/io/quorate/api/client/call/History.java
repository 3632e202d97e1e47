package io.quorate.api.client.call;

import com.google.protobuf.ByteString;

import io.quorate.api.client.HistoryChangedException;
import io.quorate.api.client.Keys;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.ResponseHeader;

import java.util.concurrent.CompletableFuture;

/** What a watch or a session has seen of one cluster's history. Thread-safe. */
public final class History {
    // Both are 0 before the first response.
    private long clusterId;
    private long highestRevision;

    /**
     * Records a header. A proxy makes up some headers, and leaves their cluster ID at 0.
     *
     * @throws HistoryChangedException if it comes from another cluster
     */
    public synchronized void observe(ResponseHeader header) {
        if (header.getClusterId() == 0) return;
        if (clusterId != 0 && header.getClusterId() != clusterId) {
            throw new HistoryChangedException(
                    "the cluster ID has changed from %x to %x"
                            .formatted(clusterId, header.getClusterId()));
        }
        clusterId = header.getClusterId();
        highestRevision = Math.max(highestRevision, header.getRevision());
    }

    /**
     * Like {@link #observe}, and also checks the revision. A member that lags is harmless, so a low
     * revision is confirmed with a linearizable read.
     *
     * @param key a key that the client may read
     * @return a future that fails with {@link HistoryChangedException}, or with the read's failure
     */
    public CompletableFuture<Void> verify(ResponseHeader header, RpcClient rpc, ByteString key) {
        try {
            observe(header);
        } catch (HistoryChangedException e) {
            return CompletableFuture.failedFuture(e);
        }
        long expected = highestRevision();
        if (header.getRevision() >= expected) return CompletableFuture.completedFuture(null);
        var read = RangeRequest.newBuilder().setKey(Keys.prefixStart(key)).setCountOnly(true);
        return rpc.newCall(KVGrpc.getRangeMethod(), read.build(), RetryPolicy.READ)
                .start()
                .thenAccept(response -> {
                    long revision = response.getHeader().getRevision();
                    if (revision < expected) {
                        throw new HistoryChangedException(
                                "the cluster's revision has gone back from %d to %d"
                                        .formatted(expected, revision));
                    }
                });
    }

    public synchronized long highestRevision() {
        return highestRevision;
    }
}
