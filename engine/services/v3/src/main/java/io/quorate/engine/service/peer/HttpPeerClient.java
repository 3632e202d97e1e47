package io.quorate.engine.service.peer;

import com.google.protobuf.ByteString;

import io.quorate.api.common.MemberScope;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.PeerProgress;
import io.quorate.engine.node.peer.UnsupportedRequestException;
import io.quorate.engine.service.peer.PeerConnectionPool.HttpStatusException;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.v2store.V2StoreHash;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Sends requests to the {@link PeerEndpoints} of other members, or to etcd's. Each request blocks a
 * virtual thread. Thread-safe.
 */
public final class HttpPeerClient implements PeerClient {
    /** A console waits for the progress of all members. */
    private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(2);

    private final long clusterId;
    private final Supplier<ByteString> clusterIdentity;
    private final Duration timeout;
    private final PeerConnectionPool pool;

    /** A separate pool, so that slow requests cannot delay lease renewals. */
    private final PeerConnectionPool renewalPool;

    /**
     * Creates a client with the arguments of {@link
     * io.quorate.engine.node.peer.TransportFactory#openClient}.
     */
    public HttpPeerClient(
            long clusterId, Supplier<ByteString> clusterIdentity, Duration timeout, TlsLayer tls) {
        this.clusterId = clusterId;
        this.clusterIdentity = clusterIdentity;
        this.timeout = timeout;
        this.pool = new PeerConnectionPool(tls);
        this.renewalPool = new PeerConnectionPool(tls);
    }

    // ---- leases

    @Override
    public CompletableFuture<Long> renew(Member leader, long leaseId) {
        return call(() -> {
            byte[] request = LeaseMessageCodec.encodeRenewRequest(leaseId);
            var response = postForLease(renewalPool, leader, LeaseEndpoints.RENEW_PATH, request);
            return response.isEmpty() ? 0 : LeaseMessageCodec.decodeRenewResponse(response.get());
        });
    }

    @Override
    public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(Member leader, long leaseId) {
        return call(() -> {
            byte[] request = LeaseMessageCodec.encodeTimeToLiveRequest(leaseId);
            var response = postForLease(pool, leader, LeaseEndpoints.TIME_TO_LIVE_PATH, request);
            return response.isEmpty()
                    ? Optional.empty()
                    : Optional.of(LeaseMessageCodec.decodeTimeToLiveResponse(response.get()));
        });
    }

    /** Returns the response body, or empty if the lease does not exist. */
    private Optional<byte[]> postForLease(
            PeerConnectionPool connections, Member leader, String path, byte[] body)
            throws IOException {
        Request request =
                Request.of("POST", path, timeout)
                        .withBody(LeaseEndpoints.PROTOBUF_CONTENT_TYPE.get(), body)
                        .asIdempotent();
        try {
            return Optional.of(connections.exchange(leader, request).body());
        } catch (HttpStatusException e) {
            if (e.body().equals(LeaseEndpoints.NOT_FOUND_BODY)) return Optional.empty();
            throw e;
        }
    }

    // ---- membership

    @Override
    @SuppressWarnings("NullAway") // Null is the only value of Void.
    public CompletableFuture<Void> promote(Member leader, long learnerId, String token) {
        String path = MembersEndpoints.PROMOTE_PATH + Long.toUnsignedString(learnerId);
        return call(() -> {
            Request request = Request.of("POST", path, timeout);
            if (!token.isEmpty()) request = request.withHeader("Authorization", token);
            try {
                pool.exchange(leader, request);
                return null;
            } catch (HttpStatusException e) {
                for (EtcdError error : PROMOTION_ERRORS) {
                    if (e.body().equals(MembersEndpoints.errorBody(error))) throw error.exception();
                }
                throw e;
            }
        });
    }

    @Override
    public CompletableFuture<Boolean> runsEtcd(Member peer) {
        Request request = Request.of("GET", MembersEndpoints.LIST_PATH, timeout);
        return call(
                () -> pool.exchange(peer, request).header(PeerHeaders.PROTOCOL_VERSION).isEmpty());
    }

    // ---- status

    @Override
    public CompletableFuture<String> version(Member peer) {
        Request request = Request.of("GET", VersionEndpoint.PATH, timeout);
        return call(() -> StatusCodec.parseVersion(pool.exchange(peer, request).text()));
    }

    @Override
    public CompletableFuture<KvHash> hashKv(Member peer, long revision) {
        byte[] body = ("{\"revision\":" + revision + "}").getBytes(StandardCharsets.UTF_8);
        Request request =
                hashRequest(PeerStatusEndpoints.HASH_KV_PATH).withBody("application/json", body);
        return call(() -> StatusCodec.parseKvHash(pool.query(peer, request).text(), revision));
    }

    @Override
    public CompletableFuture<V2StoreHash> hashV2(Member peer, long index) {
        Request request = hashRequest(PeerStatusEndpoints.HASH_V2_PATH + "?index=" + index);
        return call(() -> StatusCodec.parseV2Hash(pool.query(peer, request).text()));
    }

    @Override
    public CompletableFuture<PeerProgress> progress(Member peer) {
        Request request = statusRequest(PeerStatusEndpoints.PROGRESS_PATH, PROGRESS_TIMEOUT);
        return call(() -> StatusCodec.parseProgress(pool.query(peer, request).text()));
    }

    @Override
    public CompletableFuture<byte[]> fetch(Member peer, String path, Duration limit) {
        return call(() -> pool.query(peer, statusRequest(path, limit)).body());
    }

    private Request hashRequest(String path) {
        String identity = Base64.getEncoder().encodeToString(clusterIdentity.get().toByteArray());
        return statusRequest(path, timeout)
                .withHeader(PeerHeaders.IDENTITY.defaultCase(), identity);
    }

    private Request statusRequest(String path, Duration limit) {
        return Request.of("GET", path, limit)
                .withHeader(PeerHeaders.CLUSTER_ID.defaultCase(), Long.toHexString(clusterId));
    }

    @Override
    public void close() {
        renewalPool.close();
        pool.close();
    }

    private static <T extends @Nullable Object> CompletableFuture<T> call(Exchange<T> exchange) {
        var call = new Call<T>();
        MemberScope.virtualThread().name("peer-request").start(() -> call.run(exchange));
        return call;
    }

    /** Sends a request and decodes its response. An interrupt aborts it. */
    private interface Exchange<T extends @Nullable Object> {
        T run() throws IOException;
    }

    /** A future whose cancellation interrupts its exchange, but never its dependent stages. */
    private static final class Call<T extends @Nullable Object> extends CompletableFuture<T> {
        // Guarded by this.
        private @Nullable Thread blockedThread;

        void run(Exchange<T> exchange) {
            try {
                complete(runInterruptibly(exchange));
            } catch (HttpStatusException e) {
                completeExceptionally(
                        e.status() == 404 ? new UnsupportedRequestException(e.body()) : e);
            } catch (IOException | RuntimeException | Error e) {
                completeExceptionally(e);
            }
        }

        private T runInterruptibly(Exchange<T> exchange) throws IOException {
            synchronized (this) {
                if (isCancelled()) throw new IOException("the request was cancelled");
                blockedThread = Thread.currentThread();
            }
            try {
                return exchange.run();
            } finally {
                synchronized (this) {
                    blockedThread = null;
                    // Dependent stages may run the Raft loop, where an interrupt would close files.
                    Thread.interrupted();
                }
            }
        }

        @Override
        public boolean cancel(boolean mayInterruptIfRunning) {
            boolean cancelled = super.cancel(mayInterruptIfRunning);
            synchronized (this) {
                if (blockedThread != null) blockedThread.interrupt();
            }
            return cancelled;
        }
    }
}
