package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.FeatureSettings.SNAPSHOT_CATCHUP_ENTRIES;
import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.SNAPSHOT_COUNT;
import static io.quorate.engine.settings.PluginSettings.STORAGE_LOG;
import static io.quorate.engine.settings.PluginSettings.STORAGE_STATE;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;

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
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.AuthDisableRequest;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleDeleteRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthRoleRevokePermissionRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserChangePasswordRequest;
import io.quorate.api.proto.AuthUserDeleteRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserRevokeRoleRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.auth.Permission;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Toggles auth, changes users and roles, and restarts members while clients write thousands of
 * times per second. If one member authorized a single write differently from the others, their
 * hashes would diverge permanently.
 *
 * <p>Changes and restarts are paced by write count rather than by time, so that a slow machine
 * performs as many writes between them as a fast machine. A change invalidates all tokens, and
 * without this pacing clients would do nothing but log in.
 *
 * <p>{@code -Dquorate.auth.seconds} extends the run. {@code -Dquorate.auth.seed} replays the order
 * of the changes, but not their timing.
 */
@Tag("ci")
class AuthUnderLoadIT {
    private static final int DURATION_SECONDS = Integer.getInteger("quorate.auth.seconds", 6);
    private static final int CLIENT_COUNT = 8;
    private static final int WRITER_COUNT = 128;
    private static final int RESPONSES_BETWEEN_CHANGES = 400;
    private static final int WRITES_BETWEEN_RESTARTS = 2000;

    /** Checkpoints so often that a restarted member needs a snapshot from the leader. */
    private static final Map<String, String> STORAGE_PLUGIN_BY_MEMBER =
            new TreeMap<>(Map.of("a", "file", "b", "xodus", "c", "file"));

    @TempDir Path directory;

    private final long seed = Long.getLong("quorate.auth.seed", new Random().nextLong());
    private final Random random = new Random(seed);
    private final Map<String, MemberUrl> peerUrlByMember = new TreeMap<>();
    private final Map<String, MemberUrl> clientUrlByMember = new TreeMap<>();
    private final Map<String, EtcdServer> servers = new ConcurrentHashMap<>();
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private final AtomicInteger changes = new AtomicInteger();
    private final AtomicInteger restarts = new AtomicInteger();
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong rejections = new AtomicLong();
    private final List<Client> writerClients = new ArrayList<>();
    private volatile boolean stopped;

    @AfterEach
    void closeAll() {
        stopped = true;
        executor.close();
        writerClients.forEach(Client::close);
        servers.values().forEach(EtcdServer::close);
    }

    @Test
    @Tag("T3")
    void membersNeverDisagreeWhileAuthAndRolesChangeUnderLoad() throws Exception {
        System.out.println("seed " + seed);
        for (String name : STORAGE_PLUGIN_BY_MEMBER.keySet()) {
            peerUrlByMember.put(name, reserveUrl());
            clientUrlByMember.put(name, reserveUrl());
        }
        for (String name : STORAGE_PLUGIN_BY_MEMBER.keySet()) start(name);
        for (EtcdServer server : servers.values()) server.ready().get(60, TimeUnit.SECONDS);
        try (Client root = connectAs("root")) {
            createUsersAndRole(root);
            List<Writer> writers = new ArrayList<>();
            List<CompletableFuture<Void>> tasks = new ArrayList<>();
            for (int i = 0; i < CLIENT_COUNT; i++) writerClients.add(connectAs("u" + i % 2));
            for (int i = 0; i < WRITER_COUNT; i++) {
                Writer writer = new Writer(i, writerClients.get(i % CLIENT_COUNT));
                writers.add(writer);
                tasks.add(CompletableFuture.runAsync(writer, executor));
            }
            tasks.add(CompletableFuture.runAsync(() -> changeUsersAndRoles(root), executor));
            long cpuStart = cpuNanos();
            long start = System.nanoTime();
            long end = start + TimeUnit.SECONDS.toNanos(DURATION_SECONDS);
            // A slow machine runs longer, until every kind of event has occurred.
            while (System.nanoTime() - end < 0 || !hasEnoughCoverage(writers)) {
                restart(
                        List.copyOf(STORAGE_PLUGIN_BY_MEMBER.keySet())
                                .get(random.nextInt(STORAGE_PLUGIN_BY_MEMBER.size())));
                long target = writes.get() + WRITES_BETWEEN_RESTARTS;
                Wait.until(() -> writes.get() >= target);
            }
            stopped = true;
            for (CompletableFuture<Void> task : tasks) task.get(120, TimeUnit.SECONDS);
            printThroughput(System.nanoTime() - start, cpuNanos() - cpuStart);

            Wait.until(() -> succeeds(root, AuthGrpc.getAuthDisableMethod(), authDisableRequest()));
            Wait.until(() -> put(root, "w/end", "end").isOk());
            verifyHistory(root, writers);
            awaitConvergence();
        }
    }

    private boolean hasEnoughCoverage(List<Writer> writers) {
        return restarts.get() >= 2
                && changes.get() >= 20
                && writers.stream().anyMatch(writer -> !writer.acknowledgedValues.isEmpty())
                && writers.stream().anyMatch(writer -> !writer.rejectedValues.isEmpty());
    }

    private long responseCount() {
        return writes.get() + rejections.get();
    }

    /** Prints the write rate and the CPU usage, which is needed to compare rates between runs. */
    private void printThroughput(long nanos, long cpuNanos) {
        long total = writes.get();
        System.out.printf(
                "%d writes (%d/s), %d rejected; %d user and role changes; %d restarts;"
                        + " %.2f CPUs used%n",
                total,
                total * 1_000_000_000L / nanos,
                rejections.get(),
                changes.get(),
                restarts.get(),
                (double) cpuNanos / nanos);
    }

    private static long cpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().map(Duration::toNanos).orElse(0L);
    }

    // ---- members

    private static MemberUrl reserveUrl() throws Exception {
        return MemberUrl.parse("http://127.0.0.1:" + FreePorts.next());
    }

    /** With short timeouts, the requests that a restart interrupts fail sooner. */
    private void start(String name) {
        String storagePlugin = STORAGE_PLUGIN_BY_MEMBER.get(name);
        var config =
                TestConfigs.member(name, directory.resolve(name), peerUrlByMember)
                        .with(STORAGE_LOG, storagePlugin)
                        .with(STORAGE_STATE, storagePlugin)
                        .with(LISTEN_CLIENT_URLS, clientUrlByMember.get(name))
                        .with(ADVERTISE_CLIENT_URLS, clientUrlByMember.get(name))
                        .with(SNAPSHOT_COUNT, 300)
                        .with(SNAPSHOT_CATCHUP_ENTRIES, 50)
                        .with(FEATURE_GATES, "LeaseCheckpoint=true")
                        .with(BCRYPT_COST, 4);
        servers.put(name, EtcdServer.start(TestConfigs.withShortTimeouts(config)));
    }

    private void restart(String name) throws Exception {
        servers.get(name).close();
        start(name);
        servers.get(name).ready().get(60, TimeUnit.SECONDS);
        restarts.incrementAndGet();
    }

    private Client connectAs(String user) {
        String[] endpoints =
                clientUrlByMember.values().stream().map(MemberUrl::text).toArray(String[]::new);
        return Client.connect(
                ClientConfig.builder().endpoints(endpoints).credentials(user, "password").build());
    }

    // ---- users and roles

    private static AuthDisableRequest authDisableRequest() {
        return AuthDisableRequest.getDefaultInstance();
    }

    private static AuthUserAddRequest addUserRequest(String name) {
        return AuthUserAddRequest.newBuilder().setName(name).setPassword("password").build();
    }

    private static AuthUserGrantRoleRequest grantRoleRequest(String user, String role) {
        return AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
    }

    private static AuthRoleGrantPermissionRequest grantPermissionRequest(
            Permission.Type type, String rangeEnd) {
        return AuthRoleGrantPermissionRequest.newBuilder()
                .setName("r")
                .setPerm(
                        Permission.newBuilder()
                                .setPermType(type)
                                .setKey(ByteString.copyFromUtf8("w/"))
                                .setRangeEnd(ByteString.copyFromUtf8(rangeEnd)))
                .build();
    }

    /**
     * Creates the users and roles. Each request is retried, because an election or a disk stall can
     * make it fail.
     */
    private void createUsersAndRole(Client root) {
        Wait.until(() ->
                succeedsOrAlreadyExists(root, AuthGrpc.getUserAddMethod(), addUserRequest("root")));
        Wait.until(() ->
                succeeds(
                        root, AuthGrpc.getUserGrantRoleMethod(), grantRoleRequest("root", "root")));
        for (String name : List.of("u0", "u1")) {
            Wait.until(() ->
                    succeedsOrAlreadyExists(
                            root, AuthGrpc.getUserAddMethod(), addUserRequest(name)));
        }
        Wait.until(
                () -> succeedsOrAlreadyExists(root, AuthGrpc.getRoleAddMethod(), addRoleRequest()));
        Wait.until(() ->
                succeeds(
                        root,
                        AuthGrpc.getRoleGrantPermissionMethod(),
                        grantPermissionRequest(Permission.Type.READWRITE, "w0")));
        for (String name : List.of("u0", "u1")) {
            Wait.until(() ->
                    succeeds(root, AuthGrpc.getUserGrantRoleMethod(), grantRoleRequest(name, "r")));
        }
    }

    private static AuthRoleAddRequest addRoleRequest() {
        return AuthRoleAddRequest.newBuilder().setName("r").build();
    }

    /**
     * Applies random auth changes. Any of them may be rejected, because an earlier one may have
     * taken effect despite reporting failure.
     */
    private void changeUsersAndRoles(Client root) {
        while (!stopped) {
            long target = responseCount() + RESPONSES_BETWEEN_CHANGES;
            Wait.until(() -> stopped || responseCount() >= target);
            int user = random.nextInt(2);
            boolean changed =
                    switch (random.nextInt(12)) {
                        case 0, 1, 2 ->
                                succeeds(
                                        root,
                                        AuthGrpc.getAuthEnableMethod(),
                                        AuthEnableRequest.getDefaultInstance());
                        case 3 ->
                                succeeds(
                                        root,
                                        AuthGrpc.getAuthDisableMethod(),
                                        authDisableRequest());
                        case 4 ->
                                succeeds(
                                        root,
                                        AuthGrpc.getUserRevokeRoleMethod(),
                                        AuthUserRevokeRoleRequest.newBuilder()
                                                .setName("u" + user)
                                                .setRole("r")
                                                .build());
                        case 5, 6 ->
                                succeeds(
                                        root,
                                        AuthGrpc.getUserGrantRoleMethod(),
                                        grantRoleRequest("u" + user, "r"));
                        case 7 ->
                                succeeds(
                                        root,
                                        AuthGrpc.getRoleRevokePermissionMethod(),
                                        AuthRoleRevokePermissionRequest.newBuilder()
                                                .setRole("r")
                                                .setKey(ByteString.copyFromUtf8("w/"))
                                                .setRangeEnd(ByteString.copyFromUtf8("w0"))
                                                .build());
                        case 8, 9 ->
                                succeeds(
                                        root,
                                        AuthGrpc.getRoleGrantPermissionMethod(),
                                        grantPermissionRequest(
                                                Permission.Type.READWRITE,
                                                random.nextInt(4) == 0 ? "w/2" : "w0"));
                        case 10 ->
                                succeeds(
                                        root,
                                        AuthGrpc.getUserChangePasswordMethod(),
                                        AuthUserChangePasswordRequest.newBuilder()
                                                .setName("u" + user)
                                                .setPassword("password")
                                                .build());
                        default -> recreateUserOrRole(root, "u" + user);
                    };
            if (changed) changes.incrementAndGet();
        }
    }

    /** Deletes and recreates either a user or the role. */
    private boolean recreateUserOrRole(Client root, String name) {
        if (random.nextBoolean()) {
            var delete = AuthUserDeleteRequest.newBuilder().setName(name).build();
            boolean deleted = succeeds(root, AuthGrpc.getUserDeleteMethod(), delete);
            Wait.until(() ->
                    stopped
                            || succeedsOrAlreadyExists(
                                    root, AuthGrpc.getUserAddMethod(), addUserRequest(name)));
            return deleted
                    & succeeds(
                            root, AuthGrpc.getUserGrantRoleMethod(), grantRoleRequest(name, "r"));
        }
        var delete = AuthRoleDeleteRequest.newBuilder().setRole("r").build();
        boolean deleted = succeeds(root, AuthGrpc.getRoleDeleteMethod(), delete);
        Wait.until(() ->
                stopped
                        || succeedsOrAlreadyExists(
                                root, AuthGrpc.getRoleAddMethod(), addRoleRequest()));
        return deleted
                & succeeds(
                        root,
                        AuthGrpc.getRoleGrantPermissionMethod(),
                        grantPermissionRequest(Permission.Type.READWRITE, "w0"))
                & succeeds(root, AuthGrpc.getUserGrantRoleMethod(), grantRoleRequest("u0", "r"))
                & succeeds(root, AuthGrpc.getUserGrantRoleMethod(), grantRoleRequest("u1", "r"));
    }

    private static <Q, S> boolean succeeds(
            Client client, MethodDescriptor<Q, S> method, Q request) {
        return statusOf(() -> client.call(method, request)).isOk();
    }

    private static <Q, S> boolean succeedsOrAlreadyExists(
            Client client, MethodDescriptor<Q, S> method, Q request) {
        Status status = statusOf(() -> client.call(method, request));
        return status.isOk() || String.valueOf(status.getDescription()).endsWith("already exists");
    }

    private static Status put(Client client, String key, String value) {
        return statusOf(() -> client.kv().put(key, value));
    }

    private static Status statusOf(Runnable call) {
        try {
            call.run();
            return Status.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus();
        }
    }

    // ---- writers

    /** Writes increasing numbers to its own key through a shared client. */
    private final class Writer implements Runnable {
        final String key;
        final Set<Long> acknowledgedValues = ConcurrentHashMap.newKeySet();
        final Set<Long> rejectedValues = ConcurrentHashMap.newKeySet();
        private final Client client;

        Writer(int number, Client client) {
            this.key = "w/" + number;
            this.client = client;
        }

        @Override
        public void run() {
            for (long number = 0; !stopped; number++) {
                Status status = put(client, key, String.valueOf(number));
                switch (status.getCode()) {
                    case OK -> {
                        acknowledgedValues.add(number);
                        writes.incrementAndGet();
                    }
                    case PERMISSION_DENIED,
                            UNAUTHENTICATED,
                            INVALID_ARGUMENT,
                            FAILED_PRECONDITION -> {
                        rejectedValues.add(number);
                        rejections.incrementAndGet();
                    }
                    // The outcome is unknown.
                    default -> {}
                }
            }
        }
    }

    // ---- verification

    /**
     * Checks that the history contains every acknowledged write, in order, and no rejected write.
     */
    private void verifyHistory(Client root, List<Writer> writers) {
        Map<String, List<Long>> history = new TreeMap<>();
        var watchRequest =
                WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("w/"))
                        .setRangeEnd(ByteString.copyFromUtf8("w0"))
                        .setStartRevision(1);
        try (Watch watch = root.watch(watchRequest.build())) {
            for (boolean ended = false; !ended; ) {
                for (Event event : watch.next().orElseThrow().getEventsList()) {
                    KeyValue kv = event.getKv();
                    String key = kv.getKey().toStringUtf8();
                    ended |= key.equals("w/end");
                    if (key.equals("w/end")) continue;
                    history.computeIfAbsent(key, first -> new ArrayList<>())
                            .add(Long.parseLong(kv.getValue().toStringUtf8()));
                }
            }
        }
        for (Writer writer : writers) {
            List<Long> values = history.getOrDefault(writer.key, List.of());
            assertEquals(
                    values.stream().sorted().distinct().toList(),
                    values,
                    "writes must be in order and unique");
            assertTrue(
                    Set.copyOf(values).containsAll(writer.acknowledgedValues),
                    "an acknowledged write was lost");
            for (long value : values) {
                assertFalse(
                        writer.rejectedValues.contains(value),
                        "a rejected write was applied: " + value);
            }
        }
    }

    /** Waits until all members have identical keys, users, roles and other state. */
    private void awaitConvergence() {
        Wait.until(() -> {
            Set<String> states = ConcurrentHashMap.newKeySet();
            for (EtcdServer server : servers.values()) {
                StateReader state = server.node().state();
                states.add(
                        "applied %d, revision %d, hash %08x, keys %08x, auth %b %d %s"
                                .formatted(
                                        state.applied().index(),
                                        state.revision(),
                                        state.storage().hash().hash(),
                                        state.kv().hashKv(0).hash(),
                                        state.auth().enabled(),
                                        state.auth().revision(),
                                        authRecords(state)));
            }
            return states.size() == 1;
        });
    }

    private static String authRecords(StateReader state) {
        StringBuilder records = new StringBuilder();
        HexFormat hex = HexFormat.of();
        try (ReadView view = state.storage().view()) {
            for (Keyspace keyspace :
                    List.of(Keyspaces.AUTH, Keyspaces.AUTH_USERS, Keyspaces.AUTH_ROLES)) {
                try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                    while (cursor.next()) {
                        records.append(hex.formatHex(cursor.key()))
                                .append('=')
                                .append(hex.formatHex(cursor.value()))
                                .append(' ');
                    }
                }
            }
        }
        return records.toString();
    }
}
