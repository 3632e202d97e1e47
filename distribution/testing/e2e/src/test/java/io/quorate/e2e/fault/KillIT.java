package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DefragmentRequest;
import io.quorate.api.proto.DefragmentResponse;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Repeatedly kills a member with SIGKILL at a random moment under full write load, and restarts it
 * on the same data.
 *
 * <p>Each writer increments its own key with one request in flight, so after a restart the key's
 * version shows exactly what was applied: every acknowledged write exactly once, and the in-flight
 * write at most once. Each write creates one revision, so the versions add up to the store
 * revision.
 *
 * <p>History is compacted concurrently, in batches small enough that kills land between them.
 * Neither the revision nor the compact revision may go backwards, and compacted revisions must stay
 * unreadable.
 *
 * <p>{@code -Dkills=100} makes a long run; {@code -Dseed=N} repeats the kill points approximately.
 */
@Tag("ci")
final class KillIT {
    private static final int KILLS = Integer.getInteger("kills", 3);
    private static final int WRITERS = 24;
    private static final int MAX_WRITES = 1500;
    private static final int WRITES_PER_COMPACTION = 250;
    private static final int MAX_EARLY_KILL_MILLIS = 1500;
    private static final String KEY_PREFIX = "writer-";
    private static final String CHECKPOINT_METRIC =
            "etcd_debugging_snap_save_total_duration_seconds_count";

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("T1")
    @Tag("T2")
    @Tag("T4")
    @Tag("T8")
    @Tag("T20")
    void killedServerKeepsEveryAcknowledgedWriteOnce() throws Exception {
        writeAndKill(KILLS);
    }

    @ParameterizedTest(name = "log {0}, state {1}")
    @CsvSource({"file,xodus", "xodus,file", "xodus,xodus"})
    @Tag("T1")
    @Tag("T2")
    @Tag("T4")
    @Tag("T8")
    void killedServerKeepsWritesOnOtherStoragePlugins(String log, String state) throws Exception {
        writeAndKill(Math.max(2, KILLS / 4), "--storage-log=" + log, "--storage-state=" + state);
    }

    private void writeAndKill(int kills, String... storageFlags) throws Exception {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("kill test: -Dkills=" + kills + " -Dseed=" + seed);
        Random random = new Random(seed);
        // Checkpoint every 500 entries (20 times --snapshot-count), so that kills hit checkpoints
        // and log truncation.
        List<String> flags = new ArrayList<>(List.of(storageFlags));
        flags.add(Member.LONG_TIMEOUT_FLAG);
        flags.add("--snapshot-count=25");
        flags.add("--snapshot-catchup-entries=100");
        flags.add("--compaction-batch-limit=20");
        Member member = members.create("killed", Binaries.quorate(), flags.toArray(String[]::new));
        List<Writer> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) writers.add(new Writer(i));
        long revision = 1;
        long compactRevision = 0;
        for (int kill = 0; kill < kills; kill++) {
            if (kill > 0 && random.nextInt(4) == 0) killDuringStartup(member, random);
            member.start();
            try (EtcdClient client = new EtcdClient(member)) {
                revision = verify(client, writers, revision);
                verifyCompacted(client, compactRevision);
                int writes = 1 + random.nextInt(MAX_WRITES);
                long lastCompactRevision =
                        writeUntilKilled(client, member, writers, writes, revision, kill == 0);
                compactRevision = Math.max(compactRevision, lastCompactRevision);
            }
            for (Writer writer : writers) {
                revision = Math.max(revision, writer.acknowledgedRevision);
            }
        }
        member.start();
        try (EtcdClient client = new EtcdClient(member)) {
            verify(client, writers, revision);
            verifyCompacted(client, compactRevision);
        }
        assertEquals(0, stopAndGetExitCode(member), member::diagnostics);
        System.out.println("kill test: " + (revision - 1) + " writes, " + kills + " kills");
    }

    /** Stops the member and returns its exit code, with termination by SIGTERM mapped to 0. */
    private static int stopAndGetExitCode(Member member) {
        int exitCode = member.stop();
        return exitCode == 128 + 15 ? 0 : exitCode;
    }

    /** Kills a member that may still be recovering. */
    private static void killDuringStartup(Member member, Random random) {
        member.launch();
        member.exitsWithin(random.nextInt(MAX_EARLY_KILL_MILLIS), TimeUnit.MILLISECONDS);
        member.kill();
    }

    /**
     * Writes until the member is killed, and returns the last compact revision or 0.
     * Defragmentation runs continuously so that the kill interrupts it.
     */
    private static long writeUntilKilled(
            EtcdClient client,
            Member member,
            List<Writer> writers,
            int writes,
            long revision,
            boolean awaitCheckpoint)
            throws Exception {
        Semaphore acknowledgements = new Semaphore(0);
        List<CompletableFuture<Void>> completions = new ArrayList<>();
        for (Writer writer : writers) {
            completions.add(writer.startWriting(client, acknowledgements));
        }
        completions.add(defragmentRepeatedly(client));
        long compactRevision = 0;
        for (int completedWrites = 0; completedWrites < writes; ) {
            int batch = Math.min(writes - completedWrites, WRITES_PER_COMPACTION);
            boolean progressed = acknowledgements.tryAcquire(batch, 180, TimeUnit.SECONDS);
            assertTrue(
                    progressed, () -> "writes are not being acknowledged" + member.diagnostics());
            completedWrites += batch;
            if (batch < WRITES_PER_COMPACTION) continue;
            // Each counted write created a revision, so the store has reached at least this one.
            compactRevision = revision + completedWrites;
            compact(client, compactRevision);
        }
        if (awaitCheckpoint) {
            Wait.until(() -> member.metric(CHECKPOINT_METRIC) > 1, member::diagnostics);
        }
        assertTrue(member.isAlive(), () -> "the server exited unexpectedly" + member.diagnostics());
        member.kill();
        CompletableFuture.allOf(completions.toArray(CompletableFuture<?>[]::new))
                .get(60, TimeUnit.SECONDS);
        return compactRevision;
    }

    /** Defragments in a loop until a request fails because the server was killed. */
    private static CompletableFuture<Void> defragmentRepeatedly(EtcdClient client) {
        CompletableFuture<Void> completion = new CompletableFuture<>();
        defragment(client, completion);
        return completion;
    }

    private static void defragment(EtcdClient client, CompletableFuture<Void> completion) {
        Futures.addCallback(
                client.maintenance.defragment(DefragmentRequest.getDefaultInstance()),
                new FutureCallback<>() {
                    @Override
                    public void onSuccess(DefragmentResponse response) {
                        defragment(client, completion);
                    }

                    @Override
                    public void onFailure(Throwable cause) {
                        boolean killed = Status.fromThrowable(cause).getCode() == Code.UNAVAILABLE;
                        if (killed) completion.complete(null);
                        else completion.completeExceptionally(cause);
                    }
                },
                Runnable::run);
    }

    /** Compacts without waiting for the background deletion. */
    private static void compact(EtcdClient client, long revision) {
        client.kvBlocking
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .compact(CompactionRequest.newBuilder().setRevision(revision).build());
    }

    private static void verifyCompacted(EtcdClient client, long compactRevision) throws Exception {
        if (compactRevision == 0) return;
        long actual =
                client.maintenance
                        .hashKV(HashKVRequest.getDefaultInstance())
                        .get(60, TimeUnit.SECONDS)
                        .getCompactRevision();
        assertEquals(compactRevision, actual, "the compact revision");
        assertEquals(compactRevision, rangeAt(client, compactRevision).getKvs(0).getModRevision());
        StatusRuntimeException thrown =
                assertThrows(
                        StatusRuntimeException.class, () -> rangeAt(client, compactRevision - 1));
        assertEquals(
                "etcdserver: mvcc: required revision has been compacted",
                thrown.getStatus().getDescription());
    }

    /** Returns the most recently modified key as of a revision. */
    private static RangeResponse rangeAt(EtcdClient client, long revision) {
        return client.kvBlocking
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .range(
                        RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(KEY_PREFIX))
                                .setRangeEnd(ByteString.copyFromUtf8(KEY_PREFIX + "~"))
                                .setRevision(revision)
                                .setSortTarget(RangeRequest.SortTarget.MOD)
                                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                                .setLimit(1)
                                .build());
    }

    /** Verifies the store against the writers' records and returns its revision. */
    private static long verify(EtcdClient client, List<Writer> writers, long revisionBefore) {
        RangeResponse response =
                client.kvBlocking
                        .withDeadlineAfter(60, TimeUnit.SECONDS)
                        .withWaitForReady()
                        .range(
                                RangeRequest.newBuilder()
                                        .setKey(ByteString.copyFromUtf8(KEY_PREFIX))
                                        .setRangeEnd(ByteString.copyFromUtf8(KEY_PREFIX + "~"))
                                        .build());
        long revision = response.getHeader().getRevision();
        assertTrue(
                revision >= revisionBefore,
                () -> "the revision went back from " + revisionBefore + " to " + revision);
        Map<ByteString, KeyValue> byKey = new HashMap<>();
        for (KeyValue kv : response.getKvsList()) byKey.put(kv.getKey(), kv);
        long writes = 0;
        for (Writer writer : writers) {
            writes += writer.verify(byKey.getOrDefault(writer.key, KeyValue.getDefaultInstance()));
        }
        assertEquals(1 + writes, revision, "each write must create exactly one revision");
        return revision;
    }

    /**
     * Increments one key. Even-numbered writers put unconditionally, which exposes a write applied
     * twice. Odd-numbered writers compare the version first, which exposes a lost write.
     */
    private static final class Writer {
        private final ByteString key;
        private final boolean conditional;
        private long acknowledgedWrites;
        private long acknowledgedRevision;
        private boolean inFlight;

        Writer(int number) {
            key = ByteString.copyFromUtf8("%s%02d".formatted(KEY_PREFIX, number));
            conditional = number % 2 == 1;
        }

        /** Writes until a request fails because the server was killed. */
        CompletableFuture<Void> startWriting(EtcdClient client, Semaphore acknowledgements) {
            CompletableFuture<Void> completion = new CompletableFuture<>();
            write(client, acknowledgements, completion);
            return completion;
        }

        private void write(
                EtcdClient client, Semaphore acknowledgements, CompletableFuture<Void> completion) {
            inFlight = true;
            Futures.addCallback(
                    send(client),
                    new FutureCallback<>() {
                        @Override
                        public void onSuccess(Long revision) {
                            inFlight = false;
                            if (revision <= acknowledgedRevision) {
                                completion.completeExceptionally(
                                        new AssertionError(
                                                "revision "
                                                        + revision
                                                        + " after "
                                                        + acknowledgedRevision));
                                return;
                            }
                            acknowledgedWrites++;
                            acknowledgedRevision = revision;
                            acknowledgements.release();
                            write(client, acknowledgements, completion);
                        }

                        @Override
                        public void onFailure(Throwable cause) {
                            if (cause instanceof AssertionError) {
                                completion.completeExceptionally(cause);
                            } else completion.complete(null);
                        }
                    },
                    Runnable::run);
        }

        private ListenableFuture<Long> send(EtcdClient client) {
            PutRequest put =
                    PutRequest.newBuilder()
                            .setKey(key)
                            .setValue(
                                    ByteString.copyFromUtf8(Long.toString(acknowledgedWrites + 1)))
                            .build();
            if (!conditional) {
                return Futures.transform(
                        client.kv.put(put),
                        response -> response.getHeader().getRevision(),
                        Runnable::run);
            }
            TxnRequest txn =
                    TxnRequest.newBuilder()
                            .addCompare(
                                    Compare.newBuilder()
                                            .setKey(key)
                                            .setTarget(Compare.CompareTarget.VERSION)
                                            .setVersion(acknowledgedWrites))
                            .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                            .build();
            return Futures.transform(client.kv.txn(txn), this::revisionOf, Runnable::run);
        }

        private long revisionOf(TxnResponse response) {
            if (!response.getSucceeded()) {
                throw new AssertionError(
                        key.toStringUtf8()
                                + " does not have the acknowledged version "
                                + acknowledgedWrites);
            }
            return response.getHeader().getRevision();
        }

        /**
         * Verifies the key and returns the number of applied writes, which may include the one in
         * flight.
         */
        long verify(KeyValue kv) {
            long version = kv.getVersion();
            long maxVersion = acknowledgedWrites + (inFlight ? 1 : 0);
            assertTrue(
                    version >= acknowledgedWrites && version <= maxVersion,
                    () ->
                            "%s has version %d; %d writes acknowledged, %d in flight"
                                    .formatted(
                                            key.toStringUtf8(),
                                            version,
                                            acknowledgedWrites,
                                            inFlight ? 1 : 0));
            if (version > 0) {
                assertEquals(Long.toString(version), kv.getValue().toStringUtf8());
                assertTrue(kv.getModRevision() >= acknowledgedRevision);
                if (version == acknowledgedWrites) {
                    assertEquals(acknowledgedRevision, kv.getModRevision());
                }
            }
            acknowledgedWrites = version;
            acknowledgedRevision = kv.getModRevision();
            inFlight = false;
            return version;
        }
    }
}
