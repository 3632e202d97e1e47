package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.AuthDisableRequest;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleGetRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthRoleRevokePermissionRequest;
import io.quorate.api.proto.AuthStatusRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserChangePasswordRequest;
import io.quorate.api.proto.AuthUserGetRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserRevokeRoleRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.auth.Permission;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Toggles auth and changes roles while clients write and members are killed with SIGKILL.
 * Acknowledged writes must be applied, rejected ones must not, and all members must end with the
 * same keys, users and roles. Members that authorized a log entry differently would diverge
 * permanently.
 *
 * <p>{@code -Dauth.kills=100} makes a long run, and {@code -Dseed=N} repeats the order of changes
 * and kills. Both are paced by the number of writes, so coverage does not depend on machine speed.
 */
@Tag("nightly")
final class AuthKillIT {
    private static final int KILLS = Integer.getInteger("auth.kills", 3);
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final int CLIENTS = 4;
    private static final int WRITERS = 64;
    private static final int WRITES_BETWEEN_KILLS = 1000;
    private static final int RESPONSES_BETWEEN_CHANGES = 200;
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final String LAST_KEY = "w/end";

    @RegisterExtension final Members members = Members.perTest();

    private final AtomicLong acknowledgedWrites = new AtomicLong();
    private final AtomicLong rejectedWrites = new AtomicLong();
    private final AtomicInteger authChanges = new AtomicInteger();
    private final List<Client> clients = new ArrayList<>();
    private volatile boolean stopped;

    @Test
    @Tag("T3")
    @Tag("T20")
    @Tag("T24")
    void membersAgreeOnPermissionsAcrossAuthChangesAndKills() throws Exception {
        System.out.printf("auth kill test: -Dseed=%d -Dauth.kills=%d%n", SEED, KILLS);
        List<String> storage = List.of("file", "xodus", "file");
        // Use the lowest bcrypt cost, because clients authenticate again after every change.
        try (FaultInjectingCluster cluster =
                new FaultInjectingCluster(members, "tcp", storage, "--bcrypt-cost=4")) {
            Client root = connectAs(cluster, "root");
            createUsersAndRole(root);
            List<Writer> writers = new ArrayList<>();
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) connectAs(cluster, "u" + i % 2);
            for (int i = 0; i < WRITERS; i++) {
                Writer writer = new Writer("w/" + i, clients.get(1 + i % CLIENTS));
                writers.add(writer);
                threads.add(Thread.ofVirtual().start(writer));
            }
            threads.add(Thread.ofVirtual().start(() -> changeAuthRandomly(root)));
            long start = System.nanoTime();
            killMembersRandomly(cluster);
            awaitCondition(() -> authChanges.get() > KILLS && rejectedWrites.get() > 0);
            stopped = true;
            for (Thread thread : threads) thread.join();
            System.out.printf(
                    "auth kill test: %d writes (%d/s), %d rejected, %d changes, %d kills%n",
                    acknowledgedWrites.get(),
                    acknowledgedWrites.get() * 1_000_000_000L / (System.nanoTime() - start),
                    rejectedWrites.get(),
                    authChanges.get(),
                    KILLS);
            awaitCondition(
                    () -> call(root, AuthGrpc.getAuthDisableMethod(), disableRequest()).isOk());
            verifyHistory(root, writers);
            assertMembersAgree(cluster);
        } finally {
            stopped = true;
            clients.forEach(Client::close);
        }
    }

    private void killMembersRandomly(FaultInjectingCluster cluster) {
        Random random = new Random(SEED);
        for (int i = 0; i < KILLS; i++) {
            awaitWrites(WRITES_BETWEEN_KILLS);
            var victim = cluster.members().get(random.nextInt(cluster.members().size()));
            victim.kill();
            // The others keep writing, so the victim returns with a random lag.
            awaitWrites(random.nextInt(WRITES_BETWEEN_KILLS));
            victim.launch();
        }
        awaitWrites(WRITES_BETWEEN_KILLS);
    }

    private void awaitWrites(int count) {
        long target = acknowledgedWrites.get() + count;
        awaitCondition(() -> acknowledgedWrites.get() >= target);
    }

    private static void awaitCondition(BooleanSupplier condition) {
        Wait.until(condition::getAsBoolean, () -> "; seed " + SEED);
    }

    private Client connectAs(FaultInjectingCluster cluster, String user) {
        Client client =
                Client.connect(
                        ClientConfig.builder()
                                .endpoints(cluster.endpoints())
                                .connectTimeout(REQUEST_TIMEOUT)
                                .callTimeout(REQUEST_TIMEOUT)
                                .credentials(user, "password")
                                .build());
        clients.add(client);
        return client;
    }

    // ---- users and roles

    private static AuthDisableRequest disableRequest() {
        return AuthDisableRequest.getDefaultInstance();
    }

    private static AuthUserGrantRoleRequest grantRoleRequest(String user, String role) {
        return AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
    }

    private static AuthRoleGrantPermissionRequest grantPermissionRequest(String rangeEnd) {
        return AuthRoleGrantPermissionRequest.newBuilder()
                .setName("r")
                .setPerm(
                        Permission.newBuilder()
                                .setPermType(Permission.Type.READWRITE)
                                .setKey(ByteString.copyFromUtf8("w/"))
                                .setRangeEnd(ByteString.copyFromUtf8(rangeEnd)))
                .build();
    }

    private static void createUsersAndRole(Client root) {
        for (String name : List.of("root", "u0", "u1")) {
            ensureApplied(
                    root,
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder().setName(name).setPassword("password").build());
        }
        ensureApplied(root, AuthGrpc.getUserGrantRoleMethod(), grantRoleRequest("root", "root"));
        ensureApplied(
                root,
                AuthGrpc.getRoleAddMethod(),
                AuthRoleAddRequest.newBuilder().setName("r").build());
        ensureApplied(root, AuthGrpc.getRoleGrantPermissionMethod(), grantPermissionRequest("w0"));
        for (String name : List.of("u0", "u1")) {
            ensureApplied(root, AuthGrpc.getUserGrantRoleMethod(), grantRoleRequest(name, "r"));
        }
    }

    /** Retries across elections. "Already exists" means that an earlier attempt was applied. */
    private static <ReqT, RespT> void ensureApplied(
            Client client, MethodDescriptor<ReqT, RespT> method, ReqT request) {
        awaitCondition(() -> {
            Status status = call(client, method, request);
            return status.isOk() || String.valueOf(status.getDescription()).contains("already");
        });
    }

    /** Makes random auth changes. Some fail, for example when they repeat the previous change. */
    private void changeAuthRandomly(Client root) {
        Random random = new Random(SEED + 1);
        while (!stopped) {
            long target =
                    acknowledgedWrites.get() + rejectedWrites.get() + RESPONSES_BETWEEN_CHANGES;
            awaitCondition(
                    () -> stopped || acknowledgedWrites.get() + rejectedWrites.get() >= target);
            String user = "u" + random.nextInt(2);
            Status status =
                    switch (random.nextInt(9)) {
                        case 0, 1 ->
                                call(
                                        root,
                                        AuthGrpc.getAuthEnableMethod(),
                                        AuthEnableRequest.getDefaultInstance());
                        case 2 -> call(root, AuthGrpc.getAuthDisableMethod(), disableRequest());
                        case 3 ->
                                call(
                                        root,
                                        AuthGrpc.getUserRevokeRoleMethod(),
                                        AuthUserRevokeRoleRequest.newBuilder()
                                                .setName(user)
                                                .setRole("r")
                                                .build());
                        case 4, 5 ->
                                call(
                                        root,
                                        AuthGrpc.getUserGrantRoleMethod(),
                                        grantRoleRequest(user, "r"));
                        case 6 ->
                                call(
                                        root,
                                        AuthGrpc.getRoleRevokePermissionMethod(),
                                        AuthRoleRevokePermissionRequest.newBuilder()
                                                .setRole("r")
                                                .setKey(ByteString.copyFromUtf8("w/"))
                                                .setRangeEnd(ByteString.copyFromUtf8("w0"))
                                                .build());
                        case 7 ->
                                call(
                                        root,
                                        AuthGrpc.getRoleGrantPermissionMethod(),
                                        grantPermissionRequest(
                                                random.nextInt(4) == 0 ? "w/2" : "w0"));
                        default ->
                                call(
                                        root,
                                        AuthGrpc.getUserChangePasswordMethod(),
                                        AuthUserChangePasswordRequest.newBuilder()
                                                .setName(user)
                                                .setPassword("password")
                                                .build());
                    };
            if (status.isOk()) authChanges.incrementAndGet();
        }
    }

    private static <ReqT, RespT> Status call(
            Client client, MethodDescriptor<ReqT, RespT> method, ReqT request) {
        return statusOf(() -> client.call(method, request));
    }

    private static Status statusOf(Runnable call) {
        try {
            call.run();
            return Status.OK;
        } catch (StatusRuntimeException failure) {
            return failure.getStatus();
        }
    }

    /** Writes increasing numbers to its own key. */
    private final class Writer implements Runnable {
        final String key;
        final Set<Long> acknowledgedValues = ConcurrentHashMap.newKeySet();
        final Set<Long> rejectedValues = ConcurrentHashMap.newKeySet();
        private final Client client;

        Writer(String key, Client client) {
            this.key = key;
            this.client = client;
        }

        @Override
        public void run() {
            for (long number = 0; !stopped; number++) {
                String value = Long.toString(number);
                Status status = statusOf(() -> client.kv().put(key, value));
                switch (status.getCode()) {
                    case OK -> {
                        acknowledgedValues.add(number);
                        acknowledgedWrites.incrementAndGet();
                    }
                    case PERMISSION_DENIED,
                            UNAUTHENTICATED,
                            INVALID_ARGUMENT,
                            FAILED_PRECONDITION -> {
                        rejectedValues.add(number);
                        rejectedWrites.incrementAndGet();
                    }
                    // The outcome is unknown.
                    default -> {}
                }
            }
        }
    }

    // ---- verification

    private static void verifyHistory(Client root, List<Writer> writers) {
        awaitCondition(() -> statusOf(() -> root.kv().put(LAST_KEY, "")).isOk());
        Map<String, List<Long>> history = new TreeMap<>();
        var request =
                WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("w/"))
                        .setRangeEnd(ByteString.copyFromUtf8("w0"))
                        .setStartRevision(1);
        try (Watch watch = root.watch(request.build())) {
            for (boolean sawLastKey = false; !sawLastKey; ) {
                for (Event event : watch.next().orElseThrow().getEventsList()) {
                    String key = event.getKv().getKey().toStringUtf8();
                    sawLastKey |= key.equals(LAST_KEY);
                    if (key.equals(LAST_KEY)) continue;
                    history.computeIfAbsent(key, unused -> new ArrayList<>())
                            .add(Long.parseLong(event.getKv().getValue().toStringUtf8()));
                }
            }
        }
        for (Writer writer : writers) {
            List<Long> values = history.getOrDefault(writer.key, List.of());
            assertEquals(Set.copyOf(values).size(), values.size(), "a write was applied twice");
            assertTrue(
                    Set.copyOf(values).containsAll(writer.acknowledgedValues),
                    "an acknowledged write was lost");
            long highest = -1;
            for (long value : values) {
                // A write whose outcome is unknown may still be in flight when the next one starts.
                assertFalse(
                        value < highest && writer.acknowledgedValues.contains(value),
                        "an acknowledged write was applied after a later one: " + value);
                if (value < highest) {
                    System.out.printf(
                            "auth kill test: %s=%d was applied late%n", writer.key, value);
                }
                highest = Math.max(highest, value);
                assertFalse(
                        writer.rejectedValues.contains(value),
                        "a rejected write was applied: " + value);
            }
        }
    }

    /** Compares the state of each member after a linearizable read has brought it up to date. */
    private static void assertMembersAgree(FaultInjectingCluster cluster) {
        Set<String> states = new HashSet<>();
        for (Member member : cluster.members()) {
            Duration timeout = Duration.ofSeconds(60);
            var config =
                    ClientConfig.builder()
                            .endpoints(member.endpoint())
                            .connectTimeout(timeout)
                            .callTimeout(timeout)
                            .build();
            try (Client client = Client.connect(config)) {
                awaitCondition(() -> statusOf(() -> client.kv().get(LAST_KEY)).isOk());
                long revision = client.kv().get(LAST_KEY).orElseThrow().getModRevision();
                states.add(
                        "revision %d, hash %08x, %s"
                                .formatted(
                                        revision,
                                        client.maintenance().hashKv(revision).getHash(),
                                        authState(client)));
            }
        }
        assertEquals(1, states.size(), () -> "seed " + SEED + ": members differ: " + states);
    }

    private static String authState(Client client) {
        var status =
                client.call(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
        List<Object> parts = new ArrayList<>();
        parts.add(status.getEnabled() + " at " + status.getAuthRevision());
        for (String user : List.of("root", "u0", "u1")) {
            parts.add(
                    client.call(
                                    AuthGrpc.getUserGetMethod(),
                                    AuthUserGetRequest.newBuilder().setName(user).build())
                            .getRolesList());
        }
        parts.add(
                client.call(
                                AuthGrpc.getRoleGetMethod(),
                                AuthRoleGetRequest.newBuilder().setRole("r").build())
                        .getPermList());
        return parts.toString();
    }
}
