package io.quorate.engine.server;

import static io.quorate.engine.settings.MemberSettings.WAL_DIR;

import com.google.protobuf.ByteString;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.SnapshotResponse;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.engine.node.Node;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.storage.MemberLayout;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A whole server in this process, with a gRPC client. Only the test's timeout limits a call. */
public final class LiveMember implements AutoCloseable {
    private final Path dataDir;
    public final EtcdServer server;
    public final ManagedChannel channel;
    public final KVGrpc.KVBlockingStub kv;
    final MaintenanceGrpc.MaintenanceBlockingStub maintenance;
    public final ClusterGrpc.ClusterBlockingStub cluster;
    public final LeaseGrpc.LeaseBlockingStub leases;

    /** Starts a member on a data directory and waits until it is ready. */
    public LiveMember(Path dataDir, String storagePlugin) throws Exception {
        this(MemberLayout.of(dataDir), ServerConfig.Storage.of(storagePlugin));
    }

    public LiveMember(MemberLayout layout, ServerConfig.Storage storage) throws Exception {
        this(
                TestConfigs.withStorage(
                                TestConfigs.singleMember(layout.dataDir(), storage.state()),
                                storage)
                        .with(WAL_DIR, layout.configuredWalDir().map(Path::toString).orElse("")));
    }

    public LiveMember(ServerConfig config) throws Exception {
        this(config, EtcdServer.start(config));
        awaitReady();
    }

    private LiveMember(ServerConfig config, EtcdServer server) {
        this.dataDir = MemberLayout.of(config).dataDir();
        this.server = server;
        channel = NettyChannelBuilder.forTarget(clientUrl().hostPort()).usePlaintext().build();
        kv = KVGrpc.newBlockingStub(channel);
        maintenance = MaintenanceGrpc.newBlockingStub(channel);
        cluster = ClusterGrpc.newBlockingStub(channel);
        leases = LeaseGrpc.newBlockingStub(channel);
    }

    /** Starts a member without waiting until it is ready, which may need other members. */
    public static LiveMember start(ServerConfig config) {
        return new LiveMember(config, EtcdServer.start(config));
    }

    public LiveMember awaitReady() throws Exception {
        server.ready().get();
        return this;
    }

    public Node node() {
        return server.node();
    }

    public long id() {
        return node().cluster().memberId();
    }

    public CompletableFuture<Void> terminated() {
        return server.terminated();
    }

    public MemberUrl clientUrl() {
        return server.clientUrls().getFirst();
    }

    public long put(String key, String value) {
        return kv.put(PutRequest.newBuilder().setKey(utf8(key)).setValue(utf8(value)).build())
                .getHeader()
                .getRevision();
    }

    public String get(String key) {
        return getKeyValue(key).getValue().toStringUtf8();
    }

    /** Returns the key-value pair, or the default instance if the key does not exist. */
    public KeyValue getKeyValue(String key) {
        var response = kv.range(RangeRequest.newBuilder().setKey(utf8(key)).build());
        return response.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : response.getKvs(0);
    }

    public int hashKv() {
        return maintenance.hashKV(HashKVRequest.getDefaultInstance()).getHash();
    }

    public void saveSnapshot(Path file) throws IOException {
        Iterator<SnapshotResponse> stream =
                maintenance.snapshot(SnapshotRequest.getDefaultInstance());
        try (OutputStream out = Files.newOutputStream(file)) {
            while (stream.hasNext()) stream.next().getBlob().writeTo(out);
        }
    }

    public String httpGet(String path) throws IOException {
        return httpGet(clientUrl(), path);
    }

    public static String httpGet(MemberUrl url, String path) throws IOException {
        try (InputStream in = URI.create(url.text() + path).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /** Returns the value of a series, which must exist. */
    public double metric(String series) throws IOException {
        return httpGet("/metrics")
                .lines()
                .filter(line -> line.startsWith(series + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Calls the v2 API.
     *
     * @param form the form to PUT, such as {@code value=1&ttl=9}; empty for a GET
     * @return the response body
     */
    public String v2Request(String key, String form) throws IOException {
        URI url = URI.create(clientUrl().text() + "/v2/keys" + key);
        HttpURLConnection connection = (HttpURLConnection) url.toURL().openConnection();
        if (!form.isEmpty()) {
            connection.setRequestMethod("PUT");
            connection.setDoOutput(true);
            connection.setRequestProperty("Content-Type", "application/x-www-form-urlencoded");
            connection.getOutputStream().write(form.getBytes(StandardCharsets.UTF_8));
        }
        try (InputStream in =
                connection.getResponseCode() < 400
                        ? connection.getInputStream()
                        : connection.getErrorStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /**
     * Copies the data directory of the running member, which must be idle. The copy is what a crash
     * would leave on disk.
     */
    public void copyAsCrashed(Path targetDir) throws IOException {
        try (Stream<Path> files = Files.walk(dataDir)) {
            for (Path file : files.toList()) {
                Files.copy(file, targetDir.resolve(dataDir.relativize(file).toString()));
            }
        }
    }

    private static ByteString utf8(String text) {
        return ByteString.copyFromUtf8(text);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.close();
    }
}
