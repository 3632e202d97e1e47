package io.quorate.etcd.aot;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The requests that {@link AotWarmup} sends: the most common client operations. */
final class WarmupWorkload {
    /**
     * Rounds per client. Summed over all clients, they are enough for the JIT to compile the
     * request path.
     */
    private static final int GRPC_ROUNDS = 120;

    private static final int CONNECTIONS = 600;
    private static final int KEY_COUNT = 20;
    private static final int JSON_ROUNDS = 20;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

    private WarmupWorkload() {}

    /**
     * Puts, reads, updates, deletes and watches keys under a prefix that no other client uses, and
     * renews a lease.
     */
    static void runGrpc(ClientConfig config, String prefix) {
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
    static void runConnections(ClientConfig config) {
        for (int i = 0; i < CONNECTIONS; i++) {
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
    static void runHttp(String clientUrl) throws IOException {
        for (String path : List.of("/version", "/health", "/metrics")) httpGet(clientUrl + path);
        for (int round = 0; round < JSON_ROUNDS; round++) {
            httpPost(clientUrl + "/v3/kv/put", "{\"key\":\"a2V5\",\"value\":\"dmFsdWU=\"}");
            httpPost(clientUrl + "/v3/kv/range", "{\"key\":\"a2V5\"}");
        }
    }

    private static void httpGet(String url) throws IOException {
        try (var body = URI.create(url).toURL().openStream()) {
            body.readAllBytes();
        }
    }

    private static void httpPost(String url, String json) throws IOException {
        URLConnection connection = URI.create(url).toURL().openConnection();
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", "application/json");
        try (OutputStream body = connection.getOutputStream()) {
            body.write(json.getBytes(StandardCharsets.UTF_8));
        }
        try (InputStream response = connection.getInputStream()) {
            response.readAllBytes();
        }
    }
}
