package io.quorate.engine.server;

import static io.quorate.engine.server.TestConfigs.withShortTimeouts;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.MAX_CONCURRENT_STREAMS;
import static io.quorate.engine.settings.PluginSettings.ADMISSION_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG;
import static io.quorate.engine.settings.PolicySettings.LIMITS;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;
import static io.quorate.engine.settings.SecuritySettings.ROOT_PASSWORD_FILE;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.Keys;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.state.command.Command;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** Tests Quorate's Java client against a real member, through a socket and in-process. */
@Timeout(120)
@ParameterizedClass(name = "inProcess={0}")
@ValueSource(booleans = {false, true})
final class JavaClientIT {
    @TempDir Path directory;
    @Parameter boolean inProcess;

    private volatile EtcdServer current;

    private ServerConfig config() {
        return TestConfigs.singleMember(directory.resolve("data"), "file");
    }

    private EtcdServer start(ServerConfig config) throws Exception {
        current = EtcdServer.start(config);
        current.ready().get(60, TimeUnit.SECONDS);
        return current;
    }

    private EtcdServer start(List<MemberUrl> clientUrls) throws Exception {
        return start(config().with(LISTEN_CLIENT_URLS, clientUrls));
    }

    private EtcdServer start() throws Exception {
        return start(MemberUrl.parseList("http://127.0.0.1:" + FreePorts.next()));
    }

    private Client connect(EtcdServer server) {
        return connect(server, config -> config);
    }

    private Client connect(EtcdServer server, UnaryOperator<ClientConfig> change) {
        var config =
                change.apply(
                        ClientConfig.builder()
                                .connectTimeout(Duration.ofMinutes(1))
                                .retryTimeout(ChronoUnit.FOREVER.getDuration())
                                .backoff(Duration.ofMillis(20), Duration.ofMillis(20))
                                .build());
        if (!inProcess) {
            return Client.connect(
                    config.toBuilder().endpoints(MemberUrl.toStrings(server.clientUrls())).build());
        }
        // Follows the member through its replacements, as the channel of a ManagedServer does.
        return Clients.over(
                new RpcClient(
                        config,
                        new InProcessChannel(
                                () -> current.channel().server().get(),
                                () -> false,
                                Optional::empty)));
    }

    static RangeRequest serializable(String key) {
        return RangeRequest.newBuilder().setKey(Keys.of(key)).setSerializable(true).build();
    }

    static void assertFails(String expected, Executable call) {
        String message = assertThrows(StatusRuntimeException.class, call).getMessage();
        assertTrue(message.contains(expected), message);
    }

    @Test
    void supportsLocksElectionsAndMaintenance() throws Exception {
        ByteString name = Keys.of("job");
        var waiters =
                WatchCreateRequest.newBuilder().setKey(name).setRangeEnd(Keys.prefixEnd(name));
        try (EtcdServer server = start();
                Client client = connect(server)) {
            long first = client.leases().grant(600).getID();
            long second = client.leases().grant(600).getID();
            ByteString held = client.locks().lock(name, first).getKey();
            var request = LockRequest.newBuilder().setName(name).setLease(second).build();
            try (Watch watch = client.watch(waiters.build())) {
                var waiting = client.callAsync(LockGrpc.getLockMethod(), request);
                assertEquals(
                        Event.EventType.PUT, watch.next().orElseThrow().getEvents(0).getType());
                assertTrue(waiting.cancel(false));
                assertEquals(
                        Event.EventType.DELETE, watch.next().orElseThrow().getEvents(0).getType());
            }
            try (Client impatient =
                    connect(
                            server,
                            c -> c.toBuilder().callTimeout(Duration.ofMillis(100)).build())) {
                assertFails(
                        "DEADLINE_EXCEEDED",
                        () -> impatient.call(LockGrpc.getLockMethod(), request));
            }
            client.locks().unlock(held);

            ByteString election = Keys.of("election");
            var leader = client.elections().campaign(election, first, Keys.of("a")).getLeader();
            try (var leaders = client.elections().observe(election)) {
                assertEquals(Keys.of("a"), leaders.next().orElseThrow().getKv().getValue());
                client.elections().resign(leader);
                client.elections().campaign(election, second, Keys.of("b"));
                assertEquals(Keys.of("b"), leaders.next().orElseThrow().getKv().getValue());
            }

            client.kv().put("large", "x".repeat(1_200_000));
            client.maintenance().defragment();
            assertEquals(
                    1_200_000,
                    client.kv().range(serializable("large")).getKvs(0).getValue().size());
            assertEquals(
                    server.node().cluster().memberId(), client.maintenance().status().getLeader());
            assertTrue(
                    client.maintenance().saveSnapshot(directory.resolve("snapshot")) > 1_200_000);
        }
    }

    @Test
    void requestsAreAuthorizedAdmittedAuditedAndCounted() throws Exception {
        TestPluginBuilder.admission().install(directory.resolve("plugins"), "acme");
        Path audit = directory.resolve("audit.log");
        var config =
                config().with(
                                ROOT_PASSWORD_FILE,
                                Files.writeString(directory.resolve("root"), "secret"))
                        .with(BCRYPT_COST, 4)
                        .with(AUDIT_LOG, audit)
                        .with(PLUGINS_DIR, directory.resolve("plugins"))
                        .with(ADMISSION_PLUGIN, "acme");
        try (EtcdServer server = start(config);
                Client anonymous = connect(server);
                Client forger = connect(server, c -> c.toBuilder().authToken("forged.1").build());
                Client root =
                        connect(server, c -> c.toBuilder().credentials("root", "secret").build())) {
            assertFails("user name is empty", () -> anonymous.kv().put("k", "v"));
            assertFails("user name is empty", () -> anonymous.kv().range(serializable("k")));
            assertFails("invalid auth token", () -> forger.kv().put("k", "v"));
            assertFails("invalid auth token", () -> forger.kv().range(serializable("denied")));
            assertFails("frozen", () -> root.kv().put("k", "v"));
            assertEquals(0, root.kv().range(serializable("k")).getCount());
            try (var in =
                    URI.create(server.clientUrls().getFirst() + "/metrics").toURL().openStream()) {
                String counter = "grpc_server_started_total.*\"Range\".* 3";
                assertTrue(
                        new String(in.readAllBytes(), StandardCharsets.UTF_8)
                                .lines()
                                .anyMatch(line -> line.matches(counter)));
            }
        }
        List<String> records = Files.readAllLines(audit);
        for (String expected :
                List.of(".*Range.*denied.*UNAUTHENTICATED.*", ".*root.*Put.*frozen.*")) {
            assertEquals(
                    1,
                    records.stream().filter(line -> line.matches(expected)).count(),
                    records::toString);
        }
    }

    @Test
    void rateLimitsApply() throws Exception {
        try (EtcdServer server = start(config().with(LIMITS, "all bytes=100"));
                Client client = connect(server)) {
            assertFails(
                    "too many requests",
                    () -> {
                        for (int i = 0; i < 10; i++) {
                            client.kv().range(serializable("k".repeat(900)));
                        }
                    });
        }
    }

    @Test
    void sizeNestingAndMemoryLimitsApply() throws Exception {
        try (EtcdServer server = start();
                Client client =
                        connect(
                                server,
                                c ->
                                        c.toBuilder()
                                                .maxSendBytes(8 << 20)
                                                .maxReceiveBytes(8 << 20)
                                                .build());
                Client small =
                        connect(
                                server,
                                c ->
                                        c.toBuilder()
                                                .maxSendBytes(100)
                                                .maxReceiveBytes(100)
                                                .build())) {
            long revision = client.kv().put("k", "x".repeat(200)).getHeader().getRevision();
            assertFails("request is too large", () -> client.kv().put("k", "x".repeat(1_700_000)));
            assertFails(
                    "received message larger",
                    () -> client.kv().range(serializable("k".repeat(3 << 20))));
            assertFails(
                    "send message larger", () -> small.kv().range(serializable("k".repeat(200))));
            assertFails("received message larger", () -> small.kv().range(serializable("k")));

            var put = PutRequest.newBuilder().setKey(Keys.of("k"));
            var op = RequestOp.newBuilder().setRequestPut(put);
            var groups = UnknownFieldSet.getDefaultInstance();
            for (int depth = 0; depth < 101; depth++) {
                op = RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addSuccess(op));
                groups =
                        UnknownFieldSet.newBuilder()
                                .addField(
                                        99,
                                        UnknownFieldSet.Field.newBuilder().addGroup(groups).build())
                                .build();
            }
            TxnRequest txn = op.getRequestTxn();
            var range = serializable("k").toBuilder().setUnknownFields(groups).build();
            put.setUnknownFields(groups);
            assertFails("the limit is 50 levels", () -> client.kv().txn(txn));
            assertFails("INTERNAL", () -> client.kv().put(put.build()));
            assertFails("INTERNAL", () -> client.kv().range(range));

            var pool = server.node().api().memory().connections();
            pool.forceAcquire(2 * pool.capacityBytes());
            assertFails("too many requests", () -> client.kv().put("k", "v"));
            assertFails("too many requests", () -> client.kv().range(serializable("k")));
            pool.release(2 * pool.capacityBytes());
            assertEquals(revision, client.kv().range(serializable("k")).getHeader().getRevision());
        }
    }

    @Test
    void waiterGetsTheLockWhileTheMemberRefusesWatches() throws Exception {
        try (EtcdServer server = start();
                Client client = connect(server);
                Client rival = connect(server)) {
            var holder = rival.lock("lock");
            client.lock("warm-up").close();
            var connections = server.node().api().memory().connections();
            long bytes = connections.capacityBytes();
            connections.forceAcquire(bytes);
            var waiter = new FutureTask<>(() -> client.lock("lock"));
            Thread.ofPlatform().start(waiter);
            Wait.until(() -> client.kv().prefix("lock/").size() == 2);

            holder.close();

            waiter.get().close();
            connections.release(bytes);
        }
    }

    @Test
    void streamsOfTheApplicationDelayNoRenewalAndNoRelease() throws Exception {
        try (EtcdServer server = start(config().with(MAX_CONCURRENT_STREAMS, "4"));
                Client client = connect(server);
                Client rival = connect(server)) {
            var lock = client.lock("lock");
            long lease = client.leases().grant(600).getID();
            for (int i = 0; i < 4; i++) client.watch("k");

            client.leases().keepAlive(lease).close();
            lock.close();

            assertEquals(List.of(), rival.kv().prefix("lock/"));
        }
    }

    @Test
    void releasesAreNotRateLimited() throws Exception {
        try (EtcdServer server = start(config().with(LIMITS, "all bytes=1"));
                Client client = connect(server)) {
            var key = client.locks().lock(Keys.of("lock"), client.leases().grant(600).getID());
            assertFails("too many requests", () -> client.kv().get("k"));

            long revision = client.locks().unlock(key.getKey()).getHeader().getRevision();

            assertEquals(key.getHeader().getRevision() + 1, revision);
        }
    }

    @Test
    void releaseDoesNotWaitForItsHandOver() throws Exception {
        try (EtcdServer server = start(config().with(MAX_CONCURRENT_STREAMS, "4"));
                Client client = connect(server);
                Client rival = connect(server)) {
            var holder = client.lock("lock");
            Thread waiter = Thread.ofPlatform().start(new FutureTask<>(() -> client.lock("lock")));
            Wait.until(() -> waiter.getState() == Thread.State.WAITING);
            for (int i = 0; i < 4; i++) client.watch("k");

            holder.close();

            assertTrue(
                    rival.kv().prefix("lock/").stream()
                            .noneMatch(kv -> kv.getCreateRevision() == holder.fencingToken()));
        }
    }

    @Test
    void rateLimitDoesNotHideABrokenLock() throws Exception {
        try (EtcdServer server = start(config().with(LIMITS, "all bytes=1"));
                Client client = connect(server)) {
            var lock = client.lock("lock");
            assertFails("too many requests", () -> client.kv().get("k"));

            var all =
                    DeleteRangeRequest.newBuilder()
                            .setKey(Keys.of("lock/"))
                            .setRangeEnd(Keys.of("lock0"));
            server.node().kv().propose(new Command.DeleteRange(all.build())).get();

            Wait.until(() -> !lock.isHeld());
        }
    }

    @Test
    void requestsThatResembleAReleaseAreRateLimited() throws Exception {
        try (EtcdServer server = start(config().with(LIMITS, "all bytes=1"));
                Client client = connect(server)) {
            client.kv().put("k", "v".repeat(1_000));
            ByteString key = Keys.of("lock/694d8f1a2b3c4d05");
            var created = Compare.newBuilder().setKey(key).setTarget(Compare.CompareTarget.CREATE);
            var delete = DeleteRangeRequest.newBuilder().setKey(key);
            var release =
                    TxnRequest.newBuilder()
                            .addCompare(created.setCreateRevision(5))
                            .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete))
                            .build();
            assertFalse(client.kv().txn(release).getSucceeded());

            for (var lookalike :
                    List.of(
                            release.toBuilder()
                                    .setCompare(
                                            0,
                                            created.clone().setValue(Keys.of("v".repeat(100_000)))),
                            release.toBuilder()
                                    .setSuccess(
                                            0,
                                            RequestOp.newBuilder()
                                                    .setRequestDeleteRange(
                                                            delete.clone().setPrevKv(true))),
                            release.toBuilder()
                                    .addSuccess(
                                            RequestOp.newBuilder().setRequestDeleteRange(delete)),
                            TxnRequest.newBuilder()
                                    .addCompare(
                                            created.clone()
                                                    .setTarget(Compare.CompareTarget.MOD)
                                                    .setRangeEnd(Keys.of("z"))))) {
                assertFails("too many requests", () -> client.kv().txn(lookalike.build()));
            }
        }
    }

    @Test
    void unlockOfADeletedKeyDoesNotReleaseTheNextHolder() throws Exception {
        try (EtcdServer server = start();
                Client client = connect(server)) {
            long lease = client.leases().grant(600).getID();
            ByteString broken = client.locks().lock(Keys.of("lock"), lease).getKey();
            client.kv().delete(broken.toStringUtf8());
            ByteString next = client.locks().lock(Keys.of("lock"), lease).getKey();

            client.locks().unlock(broken);

            assertTrue(client.kv().get(next.toStringUtf8()).isPresent());
        }
    }

    @Test
    void cancelledCallsDoNotEndTheConnection() throws Exception {
        try (EtcdServer server = start();
                Client client = connect(server);
                var bystander = client.open(WatchGrpc.getWatchMethod(), Duration.ZERO)) {
            // A stream without a request has no response, so each close is an early reset.
            for (int i = 0; i < 5_000; i++) {
                client.open(WatchGrpc.getWatchMethod(), Duration.ZERO).close();
            }

            var create = WatchCreateRequest.newBuilder().setKey(Keys.of("k"));
            bystander.send(WatchRequest.newBuilder().setCreateRequest(create).build());
            assertTrue(bystander.next().orElseThrow().getCreated());
        }
    }

    @Test
    void unreadWatchDelaysNoWriteAndLosesNoEvent() throws Exception {
        try (EtcdServer server = start();
                Client client = connect(server);
                Watch watch = client.watch("k")) {
            for (int i = 0; i < 50; i++) client.kv().put("k", "x".repeat(100_000));
            for (long version = 0; version < 50; ) {
                for (Event event : watch.next().orElseThrow().getEventsList()) {
                    assertEquals(++version, event.getKv().getVersion());
                }
            }
        }
    }

    @Test
    void supportsKeysTransactionsAndRangeStreams() throws Exception {
        try (EtcdServer server = start();
                Client client = connect(server)) {
            client.kv().put("a", "1");
            var compareAndSwap =
                    TxnRequest.newBuilder()
                            .addCompare(
                                    Compare.newBuilder()
                                            .setKey(Keys.of("a"))
                                            .setTarget(Compare.CompareTarget.VALUE)
                                            .setValue(Keys.of("1")))
                            .addSuccess(
                                    RequestOp.newBuilder()
                                            .setRequestPut(
                                                    PutRequest.newBuilder()
                                                            .setKey(Keys.of("a"))
                                                            .setValue(Keys.of("2"))))
                            .build();
            assertTrue(client.kv().txn(compareAndSwap).getSucceeded());
            assertFalse(client.kv().txn(compareAndSwap).getSucceeded());
            assertEquals("2", client.kv().get("a").orElseThrow().getValue().toStringUtf8());
            ByteString largeValue = ByteString.copyFromUtf8("x".repeat(100_000));
            for (int i = 0; i < 50; i++) {
                var put =
                        PutRequest.newBuilder().setKey(Keys.of("large/" + i)).setValue(largeValue);
                // Retry, because a disk stall under this much data can exceed the request timeout.
                client.call(KVGrpc.getPutMethod(), put.build());
            }
            assertEquals(50, client.kv().prefix("large/").size());
            int streamedKeyCount = 0;
            var prefixRange =
                    RangeRequest.newBuilder()
                            .setKey(Keys.of("large/"))
                            .setRangeEnd(Keys.prefixEnd(Keys.of("large/")))
                            .build();
            try (var chunks = client.kv().rangeStream(prefixRange, Duration.ZERO)) {
                for (var chunk = chunks.next(); chunk.isPresent(); chunk = chunks.next()) {
                    streamedKeyCount += chunk.get().getRangeResponse().getKvsCount();
                }
            }
            assertEquals(50, streamedKeyCount);
            assertTrue(client.kv().delete("a"));
            assertFalse(client.kv().delete("a"));
        }
    }

    @Test
    @Tag("WA-19")
    void watchResumesAcrossRestarts() throws Exception {
        EtcdServer server = start();
        List<MemberUrl> clientUrls = server.clientUrls();
        try (Client client = connect(server);
                Watch watch = client.watch("k")) {
            CompletableFuture<List<Long>> observedRevisions =
                    CompletableFuture.supplyAsync(() -> {
                        var revisions = new java.util.ArrayList<Long>();
                        while (revisions.size() < 60) {
                            for (var event : watch.next().orElseThrow().getEventsList()) {
                                revisions.add(event.getKv().getModRevision());
                            }
                        }
                        return revisions;
                    });
            for (int restart = 0; restart < 3; restart++) {
                for (int i = 0; i < 20; i++) {
                    client.kv().put("k", "v" + i);
                }
                server.close();
                server = start(clientUrls);
            }
            List<Long> revisions = observedRevisions.get(60, TimeUnit.SECONDS);
            for (int i = 0; i < revisions.size(); i++) {
                assertEquals(i + 2L, revisions.get(i));
            }
        } finally {
            server.close();
        }
    }

    @Test
    void compactedWatchReportsCompactRevision() throws Exception {
        try (EtcdServer server = start();
                Client client = connect(server)) {
            for (int i = 0; i < 9; i++) {
                client.kv().put("k", "v" + i);
            }
            client.kv().compact(6, true);
            var request = WatchCreateRequest.newBuilder().setKey(Keys.of("k")).setStartRevision(2);
            long compactRevision;
            try (Watch watch = client.watch(request.build())) {
                compactRevision =
                        assertThrows(CompactedException.class, watch::next).compactRevision();
            }
            assertEquals(6, compactRevision);
            try (Watch watch = client.watch(request.setStartRevision(compactRevision).build())) {
                assertEquals(6, watch.next().orElseThrow().getEvents(0).getKv().getModRevision());
            }
        }
    }

    @Test
    @Tag("LE-07")
    void leaseKeepAliveSurvivesRestart() throws Exception {
        // The open stream delays the close by the request timeout.
        EtcdServer server =
                start(
                        withShortTimeouts(config())
                                .with(LISTEN_CLIENT_URLS, "http://127.0.0.1:" + FreePorts.next()));
        List<MemberUrl> clientUrls = server.clientUrls();
        try (Client client = connect(server)) {
            long leaseId = client.leases().grant(60).getID();
            var renewedTtls = new LinkedBlockingQueue<Long>();
            try (var keepAlive =
                    client.leases()
                            .keepAlive(leaseId, response -> renewedTtls.add(response.getTTL()))) {
                assertEquals(60, renewedTtls.take());
                server.close();
                renewedTtls.clear();
                server = start(clientUrls);
                assertEquals(60, renewedTtls.take());
                assertFalse(keepAlive.completion().isDone());
            }
            client.leases().revoke(leaseId);
            assertEquals(-1, client.leases().timeToLive(leaseId, false).getTTL());
        } finally {
            server.close();
        }
    }
}
