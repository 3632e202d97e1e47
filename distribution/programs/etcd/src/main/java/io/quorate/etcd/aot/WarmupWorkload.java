package io.quorate.etcd.aot;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** The requests that {@link AotWarmup} sends: the most common client operations. */
final class WarmupWorkload {
    /**
     * Rounds per client. Summed over all clients, they are enough for the JIT to compile the
     * request path.
     */
    private static final int GRPC_ROUNDS = 150;

    private static final int BURST_CALLERS = 50;
    private static final int BURST_PUTS = 40;
    private static final int SESSION_CALLERS = 10;
    private static final int SESSIONS_PER_CALLER = 30;
    private static final int KEY_COUNT = 20;
    private static final int JSON_ROUNDS = 20;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

    private WarmupWorkload() {}

    /** Has each client send one request at a time. */
    static void runLightLoad(List<ClientConfig> clients) {
        inParallel(clients.size(), i -> runLightLoad(clients.get(i), "light" + i + "/"));
    }

    /** Sends many puts at once, so that the members batch their work, and the key index grows. */
    static void runBurst(List<ClientConfig> clients) {
        inParallel(clients.size(), i -> runBurst(clients.get(i)));
    }

    /** Has many callers each watch one shared key, and write it under short-lived leases. */
    static void runSessions(ClientConfig config) {
        var shared = WatchCreateRequest.newBuilder().setKey(Keys.of("session")).build();
        try (Client client = Client.connect(config)) {
            inParallel(SESSION_CALLERS, _ -> runSessions(client, shared));
        }
    }

    private static void runSessions(Client client, WatchCreateRequest shared) {
        try (Watch watch = client.watch(shared.toBuilder().setStartRevision(1).build())) {
            for (int i = 0; i < SESSIONS_PER_CALLER; i++) {
                long leaseId = client.leases().grant(3600).getID();
                client.kv()
                        .put(
                                PutRequest.newBuilder()
                                        .setKey(shared.getKey())
                                        .setLease(leaseId)
                                        .build());
                watch.next();
                client.leases().keepAliveOnce(leaseId);
                client.leases().revoke(leaseId);
            }
        }
    }

    private static void inParallel(int count, IntConsumer task) {
        IntStream.range(0, count)
                .mapToObj(i ->
                        CompletableFuture.runAsync(() -> task.accept(i), Thread.ofVirtual()::start))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static void runBurst(ClientConfig config) {
        try (Client client = Client.connect(config)) {
            inParallel(
                    BURST_CALLERS,
                    caller -> {
                        for (int i = 0; i < BURST_PUTS; i++) {
                            ByteString key = Keys.of("burst/" + caller + "/" + i);
                            client.kv()
                                    .put(
                                            PutRequest.newBuilder()
                                                    .setKey(key)
                                                    .setValue(VALUE)
                                                    .build());
                        }
                    });
        }
    }

    /**
     * Puts, reads, updates, deletes and watches keys under a prefix that no other client uses, and
     * renews a lease.
     */
    private static void runLightLoad(ClientConfig config, String prefix) {
        WatchCreateRequest watchRequest =
                WatchCreateRequest.newBuilder()
                        .setKey(Keys.of(prefix))
                        .setRangeEnd(Keys.prefixEnd(Keys.of(prefix)))
                        .build();
        try (Client client = Client.connect(config);
                Watch watch = client.watch(watchRequest)) {
            long leaseId = client.leases().grant(3600).getID();
            for (int round = 0; round < GRPC_ROUNDS; round++) {
                String key = prefix + round % KEY_COUNT;
                PutRequest put =
                        PutRequest.newBuilder().setKey(Keys.of(key)).setValue(VALUE).build();
                long revision = client.kv().put(put).getHeader().getRevision();
                watch.next();
                client.kv().get(key);
                client.leases().keepAliveOnce(leaseId);
                if (round % 3 == 1) {
                    client.kv().delete(key);
                    watch.next();
                } else if (round % 3 == 0) {
                    client.kv()
                            .txn(
                                    conditionalPut(
                                            put.toBuilder().setLease(leaseId).build(), revision));
                    watch.next();
                    client.kv().prefix(prefix);
                    // The first load after a restart is that of clients that resume their watches.
                    try (Watch resumed =
                            client.watch(
                                    watchRequest.toBuilder().setStartRevision(revision).build())) {
                        resumed.next();
                    }
                }
            }
            client.leases().revoke(leaseId);
            client.maintenance().status();
            client.cluster().list(true);
        }
    }

    /** Opens and closes connections, as all clients do after a restart. */
    static void runConnections(ClientConfig config, int count) {
        for (int i = 0; i < count; i++) {
            try (Client client = Client.connect(config)) {
                client.kv().get("key");
            }
        }
    }

    private static TxnRequest conditionalPut(PutRequest put, long revision) {
        return TxnRequest.newBuilder()
                .addCompare(
                        Compare.newBuilder()
                                .setKey(put.getKey())
                                .setTarget(Compare.CompareTarget.MOD)
                                .setModRevision(revision))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .build();
    }

    /** Queries the HTTP endpoints and the JSON gateway. */
    static void runHttp(MemberUrl url, Duration timeout) throws IOException {
        try (var client = new HttpClient(TlsLayer.DEFAULT, timeout, 1)) {
            for (String path : List.of("/version", "/health", "/metrics")) {
                client.send(url, Request.of("GET", path, timeout));
            }
            byte[] json = "{\"key\":\"a2V5\"}".getBytes(StandardCharsets.UTF_8);
            for (int round = 0; round < JSON_ROUNDS; round++) {
                for (String path : List.of("/v3/kv/put", "/v3/kv/range")) {
                    client.send(
                            url,
                            Request.of("POST", path, timeout).withBody("application/json", json));
                }
            }
        }
    }
}
