package io.quorate.e2e.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserListRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.testing.Wait;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Clients of a cluster that is being backed up, and a record of what they read.
 *
 * <p>Writers put, delete, run transactions, revoke leases and compact. A reader records the whole
 * key space with its revision. An administrator works in numbered steps: it adds a user, a v2 key
 * and a lease, and then writes the number to a v3 key. Users and v2 keys have no revision, but that
 * key tells which of them existed at one.
 */
final class BackupLoad implements AutoCloseable {
    /** Occurs in every key, value and user name that the load writes. */
    static final String SECRET = "confidential";

    private static final ByteString STEP_KEY = Keys.of(SECRET + "/step");
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
    private static final int WRITERS = 4;

    private final Client client;
    private final Predicate<String> v2Writer;
    private final NavigableMap<Long, List<KeyValue>> reads = new ConcurrentSkipListMap<>();
    private final AtomicLong completedSteps = new AtomicLong();
    private final List<Thread> workers = new ArrayList<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private volatile boolean stopped;

    /**
     * Starts the load.
     *
     * @param client has the root role
     * @param v2Writer sets the v2 key with the given name, and returns whether that succeeded
     */
    BackupLoad(Client client, Predicate<String> v2Writer, long seed) {
        this.client = client;
        this.v2Writer = v2Writer;
        for (int i = 0; i < WRITERS; i++) {
            Random random = new Random(seed + i);
            startWorker(Duration.ofMillis(2), () -> write(random));
        }
        startWorker(Duration.ofMillis(50), this::read);
        startWorker(Duration.ofMillis(300), this::administer);
    }

    /** Returns the revisions at which the reader has seen the key space, in ascending order. */
    List<Long> readRevisions() {
        return List.copyOf(reads.keySet());
    }

    /** Returns the highest revision that the reader has seen, or 0. */
    long revision() {
        return reads.isEmpty() ? 0 : reads.lastKey();
    }

    /** Waits for this many more revisions, 20 reads and a step of the administrator. */
    void awaitProgress(int revisions) {
        long revision = revision() + revisions;
        long readCount = reads.size() + 20;
        long steps = completedSteps.get() + 1;
        await(() ->
                revision() >= revision
                        && reads.size() >= readCount
                        && completedSteps.get() >= steps);
    }

    /**
     * Asserts that a restored server is at one of the {@link #readRevisions}, with the keys, leases
     * and users of that moment.
     *
     * @return the last step of the administrator before that revision
     */
    long assertRestored(Client restored, long revision) {
        RangeResponse response = readAll(restored);
        String context = "at revision " + revision;
        assertEquals(revision, response.getHeader().getRevision());
        assertEquals(reads.get(revision), response.getKvsList(), context);
        long step = 0;
        for (KeyValue kv : response.getKvsList()) {
            if (kv.getKey().equals(STEP_KEY)) step = kv.getLease();
            if (kv.getLease() == 0) continue;
            var lease = restored.leases().timeToLive(kv.getLease(), true);
            assertTrue(lease.getTTL() > 0, context);
            assertTrue(lease.getKeysList().contains(kv.getKey()), context);
        }
        List<String> users =
                restored.call(
                                AuthGrpc.getUserListMethod(),
                                AuthUserListRequest.getDefaultInstance())
                        .getUsersList();
        assertNamesUpTo(step, users::contains, "users " + context);
        assertEquals(-1, restored.leases().timeToLive(step + 2, false).getTTL(), context);
        assertTrue(restored.auth().status().getEnabled(), context);
        return step;
    }

    /** Asserts that the names of all steps up to this one exist, and none beyond the next step. */
    static void assertNamesUpTo(long step, Predicate<String> exists, String context) {
        for (long i = 1; i <= step; i++) assertTrue(exists.test(name(i)), name(i) + ": " + context);
        assertFalse(exists.test(name(step + 2)), name(step + 2) + ": " + context);
    }

    private static String name(long step) {
        return SECRET + "-" + step;
    }

    static RangeResponse readAll(Client client) {
        return client.kv().range(RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build());
    }

    private void read() {
        RangeResponse response = readAll(client);
        reads.put(response.getHeader().getRevision(), response.getKvsList());
    }

    private void write(Random random) {
        int choice = random.nextInt(1000);
        if (choice == 0) {
            client.kv().compact(Math.max(1, revision() - 100), false);
        } else if (choice < 20) {
            ByteString prefix = Keys.of(SECRET + "/" + random.nextInt(10) + "/");
            var range =
                    DeleteRangeRequest.newBuilder()
                            .setKey(prefix)
                            .setRangeEnd(Keys.prefixEnd(prefix));
            client.kv().delete(range.build());
        } else if (choice < 100) {
            long lease = client.leases().grant(3600).getID();
            client.kv().put(randomPut(random).setLease(lease).build());
            if (random.nextBoolean()) client.leases().revoke(lease);
        } else if (choice < 300) {
            client.kv().txn(randomTxn(random));
        } else {
            client.kv().put(randomPut(random).build());
        }
    }

    private static PutRequest.Builder randomPut(Random random) {
        byte[] padding = new byte[random.nextInt(200)];
        random.nextBytes(padding);
        return PutRequest.newBuilder()
                .setKey(Keys.of(SECRET + "/" + random.nextInt(10) + "/" + random.nextInt(10)))
                .setValue(Keys.of(SECRET).concat(ByteString.copyFrom(padding)));
    }

    /** Returns a transaction that writes two keys if the first is absent, or else deletes it. */
    private static TxnRequest randomTxn(Random random) {
        PutRequest put = randomPut(random).build();
        ByteString key = put.getKey();
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(key).setVersion(0))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .addSuccess(
                        RequestOp.newBuilder()
                                .setRequestPut(put.toBuilder().setKey(key.concat(Keys.of("+")))))
                .addFailure(
                        RequestOp.newBuilder()
                                .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)))
                .build();
    }

    /** Performs the next step, or repeats one that failed. The ID of its lease is its number. */
    private void administer() {
        long step = completedSteps.get() + 1;
        var user = AuthUserAddRequest.newBuilder().setName(name(step)).setPassword("password");
        create(() -> client.call(AuthGrpc.getUserAddMethod(), user.build()));
        if (!v2Writer.test(name(step))) return;
        create(() -> client.leases().grant(3600, step));
        // The comparison keeps an attempt that timed out from overwriting a later step.
        var put = PutRequest.newBuilder().setKey(STEP_KEY).setLease(step);
        client.kv()
                .txn(
                        TxnRequest.newBuilder()
                                .addCompare(
                                        Compare.newBuilder().setKey(STEP_KEY).setVersion(step - 1))
                                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                                .build());
        completedSteps.set(step);
    }

    private static void create(Runnable request) {
        try {
            request.run();
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.FAILED_PRECONDITION) throw e;
        }
    }

    private void startWorker(Duration pause, Runnable operation) {
        Runnable loop =
                () -> {
                    while (!stopped) {
                        try {
                            operation.run();
                        } catch (StatusRuntimeException e) {
                            // Members are being killed. The reads show what became of the request.
                        }
                        LockSupport.parkNanos(pause.toNanos());
                    }
                };
        workers.add(
                Thread.ofVirtual()
                        .uncaughtExceptionHandler((_, failure) -> failures.add(failure))
                        .start(loop));
    }

    private void await(BooleanSupplier condition) {
        Wait.until(
                () -> !failures.isEmpty() || condition.getAsBoolean(),
                () -> ": the load is at revision " + revision() + " and step " + completedSteps);
        if (!failures.isEmpty()) throw new AssertionError(failures.peek());
    }

    /** Stops the load. Its records remain available. */
    @Override
    public void close() {
        stopped = true;
        await(() -> workers.stream().noneMatch(Thread::isAlive));
    }
}
