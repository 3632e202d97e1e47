package io.quorate.engine.server;

import static io.quorate.engine.server.JavaClientIT.assertFails;
import static io.quorate.engine.server.JavaClientIT.serializable;
import static io.quorate.engine.server.TestConfigs.withShortTimeouts;
import static io.quorate.engine.settings.SecuritySettings.ROOT_PASSWORD_FILE;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.http.grpc.server.InProcessServer;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.state.command.Command;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;

/** Tests how an in-process client and its member are isolated, and how they start and stop. */
@Timeout(120)
final class InProcessClientIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ByteString LOCK = Keys.of("lock");

    @TempDir Path directory;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private EtcdServer server;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : resources.reversed()) resource.close();
    }

    private ServerConfig config(String storage) {
        return TestConfigs.singleMember(directory.resolve("data"), storage);
    }

    private Client start(String storage) {
        return start(config(storage));
    }

    private Client start(ServerConfig config) {
        server = EtcdServer.start(config);
        resources.add(server);
        return connect(ClientConfig.builder().build());
    }

    /** Only the member's end can stop the retries of this client. */
    private Client connect(ClientConfig config) {
        Client client =
                Clients.over(
                        new RpcClient(
                                config.toBuilder()
                                        .retryTimeout(ChronoUnit.FOREVER.getDuration())
                                        .backoff(Duration.ofMillis(10), Duration.ofMillis(10))
                                        .build(),
                                server.channel()));
        resources.add(client);
        return client;
    }

    private static CompletableFuture<?> putAsync(Client client) {
        var put = PutRequest.newBuilder().setKey(Keys.of("k")).build();
        return client.callAsync(KVGrpc.getPutMethod(), put);
    }

    /** Returns once the member has queued the request. */
    private static CompletableFuture<?> lockAsync(Client client, long lease) {
        var waiters =
                WatchCreateRequest.newBuilder().setKey(LOCK).setRangeEnd(Keys.prefixEnd(LOCK));
        var request = LockRequest.newBuilder().setName(LOCK).setLease(lease).build();
        try (Watch watch = client.watch(waiters.build())) {
            var result = client.callAsync(LockGrpc.getLockMethod(), request);
            assertTrue(watch.next().isPresent());
            return result;
        }
    }

    private static long grant(Client client) {
        return client.leases().grant(600).getID();
    }

    @Test
    void callsWaitUntilTheMemberIsReadyAndAuthIsEnabled() throws Exception {
        var gate = new CompletableFuture<Void>();
        var atGate = new CompletableFuture<Void>();
        Path password = Files.writeString(directory.resolve("root"), "secret");
        server =
                EtcdServer.start(
                        config("memory").with(ROOT_PASSWORD_FILE, password),
                        _ -> {
                            atGate.complete(null);
                            gate.join();
                        });
        resources.add(server);
        resources.add(() -> gate.complete(null));
        var asRoot =
                ClientConfig.builder()
                        .connectTimeout(TIMEOUT)
                        .credentials("root", "secret")
                        .build();
        var anonymous = putAsync(connect(ClientConfig.builder().build()));
        var root = putAsync(connect(asRoot));
        Client closed =
                connect(asRoot.toBuilder().connectTimeout(TIMEOUT).callTimeout(TIMEOUT).build());
        var abandoned = putAsync(closed);
        closed.close();
        assertFails("CANCELLED", () -> RpcClient.await(abandoned));
        atGate.join();
        Client impatient =
                connect(
                        asRoot.toBuilder()
                                .connectTimeout(TIMEOUT)
                                .callTimeout(Duration.ofMillis(100))
                                .build());
        assertFails("DEADLINE_EXCEEDED", () -> impatient.kv().range(serializable("k")));
        assertFalse(anonymous.isDone() || root.isDone());

        gate.complete(null);

        assertFails("user name is empty", () -> RpcClient.await(anonymous));
        RpcClient.await(root);
        assertEquals(2, server.node().state().revision());
    }

    @Test
    void memberSharesNoBufferAndNoContextWithTheCaller() {
        Client client = start("memory");
        byte[] buffer = {'k'};
        ByteString aliased = UnsafeByteOperations.unsafeWrap(buffer);
        var context = Context.current().withCancellation();
        context.cancel(null);
        context.run(() -> {
            client.kv().put(PutRequest.newBuilder().setKey(aliased).setValue(aliased).build());
            buffer[0] = 'x';
            assertEquals(Keys.of("k"), client.kv().range(serializable("k")).getKvs(0).getValue());
            assertTrue(Context.current().isCancelled());
        });
    }

    @Test
    void onlySerializableReadsOfOneKeyRunOnTheCallersThread() {
        start("memory").kv().put("k", "v");
        assertTrue(isDirect(serializable("k"), new Metadata()));
        assertFalse(
                isDirect(
                        serializable("k").toBuilder().clearSerializable().build(), new Metadata()));
        assertFalse(
                isDirect(serializable("k").toBuilder().setRangeEnd(LOCK).build(), new Metadata()));
        var unapplied = new Metadata();
        unapplied.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "abcdefghijklmnop.999");
        assertFalse(isDirect(serializable("k"), unapplied));
    }

    private boolean isDirect(RangeRequest request, Metadata headers) {
        var local = server.channel().server().get().orElseThrow();
        var call =
                local.connect(GrpcClientSettings.DEFAULTS)
                        .newCall(
                                KVGrpc.getRangeMethod(),
                                CallOptions.DEFAULT.withOption(InProcessServer.CALLER_WAITS, true));
        var thread = new CompletableFuture<Thread>();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        thread.complete(Thread.currentThread());
                    }
                },
                headers);
        call.request(1);
        call.sendMessage(request);
        call.halfClose();
        return Thread.currentThread().equals(thread.getNow(null));
    }

    @Test
    void requestThatFollowersCouldNotParseIsRejected() {
        Client client = start("memory");
        TxnRequest txn = TxnRequest.getDefaultInstance();
        for (int depth = 0; depth < 200; depth++) {
            txn =
                    TxnRequest.newBuilder()
                            .addSuccess(RequestOp.newBuilder().setRequestTxn(txn))
                            .build();
        }
        TxnRequest nested = txn;
        assertThrows(StatusRuntimeException.class, () -> client.kv().txn(nested));
        assertEquals(2, client.kv().put("k", "v").getHeader().getRevision());
    }

    @Test
    void endedCallsOfEveryKindReturnTheirMemory() throws Exception {
        Client client = start("memory");
        var memory = server.node().api().memory();
        long connectionBytes = memory.connections().usedBytes();
        client.kv().put("k", "v".repeat(1 << 20));
        client.kv().range(serializable("k"));
        assertFails("larger than max", () -> client.kv().put("k", "v".repeat(3 << 20)));
        client.lock("lock").close();
        client.watch("k").close();
        var unused = client.watch("k");
        client.close();
        Wait.until(() ->
                memory.connections().usedBytes() == connectionBytes
                        && memory.requests().usedBytes() == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "tenant/"})
    void waitersShareOneWatcherAndLeaveNone(String namespace) throws Exception {
        start("memory");
        var config = ClientConfig.builder().namespace(namespace).build();
        Client client = connect(config);
        var holder = connect(config).lock("lock");
        var interrupted = new FutureTask<>(() -> client.lock("lock"));
        Thread interruptedThread = Thread.ofPlatform().start(interrupted);
        var waiter = new FutureTask<>(() -> client.lock("lock"));
        Thread.ofPlatform().start(waiter);
        Wait.until(() -> server.node().watches().watcherCount() == 1);

        interruptedThread.interrupt();
        assertThrows(ExecutionException.class, interrupted::get);
        assertFalse(waiter.isDone());
        holder.close();
        waiter.get().close();
        Wait.until(() -> server.node().watches().watcherCount() == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"client", "member", "failure"})
    void lockWaitEndsWithItsClientOrItsMember(String end) throws Exception {
        Client holder = start(withShortTimeouts(config("memory")));
        holder.locks().lock(LOCK, grant(holder));
        Client client = connect(ClientConfig.builder().build());
        var waiter = new FutureTask<>(() -> client.lock("lock"));
        Thread.ofPlatform().start(waiter);
        Wait.until(() -> server.node().watches().watcherCount() > 0);

        switch (end) {
            case "client" -> client.close();
            case "member" -> server.close();
            default -> server.node().fail(new IllegalStateException("an injected failure"));
        }
        assertThrows(ExecutionException.class, waiter::get);
    }

    @Test
    void blockedWriteEndsWithItsDeadlineItsClientOrItsMember() throws Exception {
        Client client = start("memory");
        // The new voter never starts, so no later write is committed.
        client.cluster().add(List.of("http://127.0.0.1:" + FreePorts.next()), false);
        Client impatient =
                connect(ClientConfig.builder().callTimeout(Duration.ofMillis(50)).build());
        Client closed = connect(ClientConfig.builder().build());
        CompletableFuture<?> ofClosedClient = putAsync(closed);
        CompletableFuture<?> ofFailedMember = putAsync(client);
        Wait.until(() -> server.node().maintenance().pendingProposalCount() >= 2);

        assertFails("DEADLINE_EXCEEDED", () -> impatient.kv().put("k", "v"));
        closed.close();
        assertFails("CANCELLED", () -> RpcClient.await(ofClosedClient));
        assertFalse(ofFailedMember.isDone());
        server.node().fail(new IllegalStateException("an injected failure"));
        assertThrows(StatusRuntimeException.class, () -> RpcClient.await(ofFailedMember));
    }

    @Test
    void unreadWatchesStayWithinTheMemoryBudgetAndLoseNoEvent() {
        Client client = start("memory");
        List<Watch> watches = Stream.generate(() -> client.watch("k")).limit(10).toList();
        var pool = server.node().api().memory().connections();
        long idleBytes = pool.usedBytes();
        client.kv().put("k", "v".repeat(500_000));
        Wait.until(() -> pool.usedBytes() >= idleBytes + 10 * 500_000);
        watches.forEach(Watch::next);
        Wait.until(() -> pool.usedBytes() < idleBytes + 500_000);

        pool.forceAcquire(pool.capacityBytes() / 2);
        long revision = client.kv().put("k", "w".repeat(500_000)).getHeader().getRevision();

        for (Watch watch : watches) {
            assertTrue(pool.usedBytes() < pool.capacityBytes() / 2 + idleBytes + 500_000);
            assertEquals(
                    revision, watch.next().orElseThrow().getEvents(0).getKv().getModRevision());
        }
    }

    @Test
    void leaseIsRenewedWhileVirtualThreadsOccupyAllCarriers() throws Exception {
        Client client = start("memory");
        long lease = grant(client);
        var done = new CompletableFuture<Void>();
        resources.add(() -> done.complete(null));
        for (int i = Runtime.getRuntime().availableProcessors(); i > 0; i--) {
            var running = new CountDownLatch(1);
            Thread.startVirtualThread(() -> {
                running.countDown();
                while (!done.isDone()) Thread.onSpinWait();
            });
            running.await();
        }
        assertTrue(client.leases().keepAlive(lease).isAlive());
    }

    @Test
    void virtualThreadsThatPollDoNotStarveTheMember() throws Exception {
        Client client = start("memory");
        client.kv().put("other", "v");
        var done = new CompletableFuture<Void>();
        resources.add(() -> done.complete(null));
        // One thread polls, and the others occupy the remaining carriers.
        for (int i = Runtime.getRuntime().availableProcessors(); i > 0; i--) {
            boolean polls = i == 1;
            var running = new CountDownLatch(1);
            Thread.startVirtualThread(() -> {
                while (!done.isDone()) {
                    if (polls) client.kv().range(serializable("k"));
                    running.countDown();
                }
            });
            running.await();
        }
        assertEquals(3, client.kv().put("k", "v").getHeader().getRevision());
    }

    @Test
    void blockedCallbacksStallNothingAndCloseEndsTheirThreads() throws Exception {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        Client client = start("memory");
        var gate = new CompletableFuture<Void>();
        resources.add(() -> gate.complete(null));
        var threads = new LinkedBlockingQueue<Thread>();
        Runnable callback =
                () -> {
                    threads.add(Thread.currentThread());
                    gate.join();
                    throw new IllegalStateException("a failing callback");
                };
        long lease = grant(client);
        ByteString held = client.locks().lock(LOCK, lease).getKey();
        var _ = lockAsync(client, grant(client)).thenRun(callback);
        var _ = client.leases().keepAlive(lease, _ -> callback.run());
        client.locks().unlock(held);
        for (int i = 0; i < 2; i++) {
            assertEquals("quorate-client-callback", threads.take().getName());
        }

        RpcClient.await(putAsync(client));
        gate.complete(null);
        assertTrue(client.kv().get("k").isPresent());

        client.close();
        assertTrue(server.channel().server().get().orElseThrow().awaitDrained(TIMEOUT));
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().startsWith("quorate-client") && !before.contains(thread)) {
                assertTrue(thread.join(TIMEOUT), thread.getName());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus"})
    void interruptsFailOnlyTheCallsThatTheyHit(String storage) throws Exception {
        Client writer = start(storage);
        for (int i = 0; i < 20; i++) writer.kv().put("k" + i, "x".repeat(2_000 * i));
        // Moves the values to files, and empties the caches.
        writer.maintenance().defragment();
        server.close();
        Client client = start(storage);
        client.kv().put("other", "v");
        for (int i = 0; i < 20; i++) {
            RangeRequest request = serializable("k" + i);
            Thread.currentThread().interrupt();
            assertFails("CANCELLED", () -> client.kv().range(request));
            assertTrue(Thread.interrupted());
        }
        var calls =
                new FutureTask<Void>(
                        () -> {
                            for (int i = 0; i < 2_000; i++) {
                                try {
                                    if (i % 101 == 100) client.kv().put("other", "v");
                                    else client.kv().range(serializable("k" + i % 20));
                                } catch (StatusRuntimeException e) {
                                    assertEquals(
                                            Status.Code.CANCELLED,
                                            e.getStatus().getCode(),
                                            e::toString);
                                    assertTrue(Thread.interrupted());
                                }
                            }
                        },
                        null);
        Thread caller = Thread.ofPlatform().start(calls);
        do {
            caller.interrupt();
        } while (!caller.join(Duration.ofNanos(50_000)));
        calls.get();

        client.kv().put("k", "v");
        assertEquals(21, client.kv().prefix("k").size());
        assertFalse(server.terminated().isDone());
    }

    @Test
    void gracefulCloseLetsCallsComplete() throws Exception {
        Client client = start("memory");
        long lease = grant(client);
        client.locks().lock(LOCK, lease);
        var waiting = lockAsync(client, grant(client));
        Watch watch = client.watch("k");

        Thread closer = Thread.ofPlatform().start(server::close);
        assertFails("UNAVAILABLE", watch::next);
        assertFails("the member has stopped", () -> client.kv().put("k", "v"));
        assertFalse(closer.join(Duration.ofMillis(200)));
        server.node().kv().propose(new Command.LeaseRevoke(lease)).get();

        RpcClient.await(waiting);
        closer.join();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void callsFailOnceTheMemberHasStopped(boolean failure) throws Exception {
        // The open keep-alive stream delays the close by the request timeout.
        Client client = start(withShortTimeouts(config("memory")));
        Watch watch = client.watch("k");
        var renewed = new CountDownLatch(1);
        var keepAlive = client.leases().keepAlive(grant(client), _ -> renewed.countDown());
        renewed.await();

        if (failure) server.node().fail(new IllegalStateException("an injected failure"));
        else server.close();

        assertFails("UNAVAILABLE", watch::next);
        assertFails("UNAVAILABLE", () -> RpcClient.await(keepAlive.completion()));
        assertFails("the member has stopped", () -> client.kv().range(serializable("k")));
        assertFails("the member has stopped", () -> client.watch("k"));
        assertFails(
                "the member has stopped",
                () -> connect(ClientConfig.builder().build()).kv().put("k", "v"));
    }
}
