package io.quorate.api.client.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Status;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmType;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Gives the tests of a class one member, and gives each test two clients and a unique name. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ContractBase {
    /** The TTL of a lease that must outlast a test. */
    static final long LONG_TTL = 600;

    private final TestServer server;
    private final List<AutoCloseable> resources = new ArrayList<>();
    private Path directory;
    private int sequence;

    /** The client under test. */
    protected Client client;

    /** Another client, for rivals and for operators. */
    protected Client other;

    /** A key that no other test uses, and that is not a prefix of another test's. */
    protected String name;

    protected ContractBase(TestServer server) {
        this.server = server;
    }

    @BeforeAll
    void startServer(@TempDir Path temporary) throws Exception {
        directory = temporary;
        replaceCluster("first");
    }

    @AfterAll
    void stopServer() {
        server.stop();
    }

    @BeforeEach
    void connectClients() {
        name = "test-" + ++sequence + "-key";
        client = connect(config());
        other = connect(config());
    }

    @AfterEach
    void closeResources() throws Exception {
        List<AutoCloseable> open = List.copyOf(resources.reversed());
        resources.clear();
        for (AutoCloseable resource : open) resource.close();
    }

    /** Starts an empty cluster. Its ID depends only on the token. */
    void replaceCluster(String token) throws Exception {
        server.start(directory.resolve("data-" + ++sequence), token);
    }

    /** Returns the defaults, but with timeouts that do not expire on a slow machine. */
    static ClientConfig.Builder config() {
        return ClientConfig.builder()
                .connectTimeout(Duration.ofMinutes(1))
                .sessionTtl(Duration.ofSeconds(LONG_TTL))
                .retryTimeout(Duration.ofMinutes(1))
                .backoff(Duration.ofMillis(10), Duration.ofMillis(100));
    }

    Client connect(ClientConfig.Builder config) {
        return closeLater(server.connect(config));
    }

    /** Returns a proxy in front of the member. Faults always need a socket. */
    TcpProxy newProxy() {
        return closeLater(new TcpProxy(server.port()));
    }

    /** Returns a client whose connection through the proxy is established. */
    Client connect(TcpProxy proxy, ClientConfig.Builder config) {
        Client connected = closeLater(Client.connect(config.endpoints(proxy.endpoint()).build()));
        connected.kv().get(name);
        // Releases and renewals have a connection of their own.
        connected.locks().unlock(Keys.of(name + "-absent"));
        return connected;
    }

    static void startOutage(TcpProxy proxy) {
        proxy.refuse();
        proxy.resetConnections();
    }

    <T extends AutoCloseable> T closeLater(T resource) {
        resources.add(resource);
        return resource;
    }

    long grant() {
        return other.leases().grant(LONG_TTL).getID();
    }

    /**
     * Waits until the queue of {@link #name} has this many keys, and returns them, oldest first.
     */
    List<KeyValue> awaitQueue(int length) {
        return Wait.value(
                () ->
                        Optional.of(other.kv().prefix(name + "/"))
                                .filter(keys -> keys.size() == length)
                                .map(keys ->
                                        keys.stream()
                                                .sorted(
                                                        Comparator.comparing(
                                                                KeyValue::getCreateRevision))
                                                .toList()),
                () -> ": " + other.kv().prefix(name + "/"));
    }

    /** Compacts all history, after some writes to another key. */
    void compact() {
        other.kv().put("filler", "");
        other.kv().compact(other.kv().put("filler", "").getHeader().getRevision(), true);
    }

    /** Enables authentication until the end of the test, and makes both clients log in as root. */
    void enableAuth() {
        other.call(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder().setName("root").setPassword("pw").build());
        other.call(
                AuthGrpc.getUserGrantRoleMethod(),
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
        other.call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
        resources.addFirst(() -> replaceCluster("first"));
        client = connect(config().credentials("root", "pw"));
        other = connect(config().credentials("root", "pw"));
    }

    /** Returns once every token that is unused from now on has expired. */
    void awaitTokenExpiry() {
        // Each use renews a token, so the pause must grow until it exceeds the TTL.
        for (long ttl = 3; ; ttl++) {
            String token = other.auth().authenticate("root", "pw").getToken();
            try (Watch watch = other.watch("timer")) {
                long lease = other.leases().grant(ttl).getID();
                other.kv()
                        .put(
                                PutRequest.newBuilder()
                                        .setKey(Keys.of("timer"))
                                        .setLease(lease)
                                        .build());
                watch.next();
                watch.next();
                connect(config().authToken(token)).kv().get(name);
            } catch (RequestFailedException e) {
                assertEquals(Status.Code.UNAUTHENTICATED, e.getStatus().getCode());
                return;
            }
        }
    }

    /** Runs a blocking call on a virtual thread. */
    static <T> Task<T> fork(Callable<T> call) {
        var result = new FutureTask<>(call);
        return new Task<>(Thread.startVirtualThread(result), result);
    }

    /** Forks a call that waits for a lock, and returns once it is in its client's queue. */
    static <T> Task<T> forkWaiter(Callable<T> call) {
        Task<T> task = fork(call);
        Wait.until(() ->
                Stream.of(task.thread().getStackTrace())
                        .anyMatch(frame ->
                                frame.getClassName().endsWith(".LockWaiter")
                                        && frame.getMethodName().equals("await")));
        return task;
    }

    /** Raises an alarm, and returns the action that clears it. */
    Runnable raise(AlarmType type) {
        var alarm =
                AlarmRequest.newBuilder()
                        .setMemberID(other.maintenance().status().getHeader().getMemberId())
                        .setAlarm(type);
        Consumer<AlarmRequest.AlarmAction> send =
                action ->
                        other.call(
                                MaintenanceGrpc.getAlarmMethod(), alarm.setAction(action).build());
        send.accept(AlarmRequest.AlarmAction.ACTIVATE);
        Runnable clear = () -> send.accept(AlarmRequest.AlarmAction.DEACTIVATE);
        closeLater(clear::run);
        return clear;
    }

    long revision() {
        return other.kv().scan(name + "-absent").revision();
    }

    record Task<T>(Thread thread, Future<T> result) {
        T get() throws Exception {
            return result.get();
        }

        <E extends Throwable> E failure(Class<E> type) {
            return assertInstanceOf(
                    type, assertThrows(ExecutionException.class, result::get).getCause());
        }
    }
}
