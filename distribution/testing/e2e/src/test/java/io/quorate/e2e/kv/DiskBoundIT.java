package io.quorate.e2e.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;

import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Overwrites the same keys continuously with periodic compaction. The data directory must stop
 * growing, regardless of the total amount written.
 *
 * <p>{@code -Dputs=N} makes the run longer; the bound stays the same.
 */
@Tag("nightly")
final class DiskBoundIT {
    private static final int PUTS = Integer.getInteger("puts", 72_000);
    private static final int ROUNDS = 12;
    private static final int KEY_COUNT = 64;
    private static final int CLIENT_COUNT = 3;
    private static final int VALUE_BYTES = 4096;
    private static final int SNAPSHOT_COUNT = 2000;

    /**
     * Four WAL segments of 64 MiB (two in use during a rollover, one preallocated, and released
     * ones kept for reuse), plus about one segment's worth for the state store. The 72,000 puts
     * write almost twice that to the log and the state store together.
     */
    private static final long MAX_BYTES = Long.getLong("bytes.max", 336L << 20);

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void dataDirectoryStaysBoundedUnderOverwrites() throws Exception {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("disk bound test: -Dputs=" + PUTS + " -Dseed=" + seed);
        Member member =
                members.start(
                        "bounded",
                        Binaries.quorate(),
                        Member.LONG_TIMEOUT_FLAG,
                        "--snapshot-count=" + SNAPSHOT_COUNT,
                        "--snapshot-catchup-entries=" + SNAPSHOT_COUNT);
        List<Long> sizesMib = new ArrayList<>();
        long[] writeCounts = new long[KEY_COUNT];
        List<EtcdClient> clients = new ArrayList<>();
        try {
            for (int i = 0; i < CLIENT_COUNT; i++) clients.add(new EtcdClient(member));
            for (int round = 0; round < ROUNDS; round++) {
                overwrite(clients, PUTS / ROUNDS, seed, writeCounts);
                compact(clients.getFirst());
                sizesMib.add(directorySize(member.dataDir()) >> 20);
                awaitWithinBound(member, () -> "MiB after each round: " + sizesMib);
            }
        } finally {
            clients.forEach(EtcdClient::close);
        }
        System.out.println("disk bound test: MiB after each round: " + sizesMib);
        member.kill();
        member.start();
        try (EtcdClient client = new EtcdClient(member)) {
            assertLastWritesStored(client, seed, writeCounts);
        }
        long bytes = directorySize(member.dataDir());
        System.out.println("disk bound test: MiB after the restart: " + (bytes >> 20));
        awaitWithinBound(member, () -> bytes + " bytes after the restart");
    }

    /**
     * Polls, because obsolete files are deleted in the background and may lag on a slow machine.
     */
    private static void awaitWithinBound(Member member, Supplier<String> sizeSummary) {
        Wait.until(
                () -> directorySize(member.dataDir()) <= MAX_BYTES,
                () -> sizeSummary.get() + member.diagnostics());
    }

    /** Each key has one writer, so its last acknowledged value is its current value. */
    private static void overwrite(List<EtcdClient> clients, int puts, long seed, long[] writeCounts)
            throws Exception {
        AtomicInteger remaining = new AtomicInteger(puts);
        List<CompletableFuture<Void>> completions = new ArrayList<>();
        for (int key = 0; key < KEY_COUNT; key++) {
            CompletableFuture<Void> completion = new CompletableFuture<>();
            completions.add(completion);
            putNext(
                    clients.get(key % clients.size()),
                    key,
                    seed,
                    writeCounts,
                    remaining,
                    completion);
        }
        CompletableFuture.allOf(completions.toArray(CompletableFuture<?>[]::new))
                .get(120, TimeUnit.SECONDS);
    }

    private static void putNext(
            EtcdClient client,
            int key,
            long seed,
            long[] writeCounts,
            AtomicInteger remaining,
            CompletableFuture<Void> completion) {
        if (remaining.getAndDecrement() <= 0) {
            completion.complete(null);
            return;
        }
        PutRequest put =
                PutRequest.newBuilder()
                        .setKey(key(key))
                        .setValue(value(seed, key, writeCounts[key] + 1))
                        .build();
        Futures.addCallback(
                client.kv.withWaitForReady().put(put),
                new FutureCallback<PutResponse>() {
                    @Override
                    public void onSuccess(PutResponse response) {
                        writeCounts[key]++;
                        putNext(client, key, seed, writeCounts, remaining, completion);
                    }

                    @Override
                    public void onFailure(Throwable cause) {
                        completion.completeExceptionally(cause);
                    }
                },
                Runnable::run);
    }

    private static void compact(EtcdClient client) {
        RangeResponse response =
                client.kvBlocking.range(RangeRequest.newBuilder().setKey(key(0)).build());
        client.kvBlocking
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .compact(
                        CompactionRequest.newBuilder()
                                .setRevision(response.getHeader().getRevision())
                                .setPhysical(true)
                                .build());
    }

    private static void assertLastWritesStored(EtcdClient client, long seed, long[] writeCounts) {
        RangeResponse response =
                client.kvBlocking
                        .withDeadlineAfter(60, TimeUnit.SECONDS)
                        .withWaitForReady()
                        .range(
                                RangeRequest.newBuilder()
                                        .setKey(ByteString.copyFromUtf8("key-"))
                                        .setRangeEnd(ByteString.copyFromUtf8("key-~"))
                                        .build());
        assertEquals(KEY_COUNT, response.getCount());
        long totalWrites = 0;
        for (int key = 0; key < KEY_COUNT; key++) {
            KeyValue kv = response.getKvs(key);
            assertEquals(key(key), kv.getKey());
            assertEquals(writeCounts[key], kv.getVersion(), "version of key " + key);
            assertEquals(value(seed, key, writeCounts[key]), kv.getValue(), "value of key " + key);
            totalWrites += writeCounts[key];
        }
        assertEquals(1 + totalWrites, response.getHeader().getRevision());
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("key-%02d".formatted(number));
    }

    /** Returns an incompressible value. */
    private static ByteString value(long seed, int key, long version) {
        byte[] bytes = new byte[VALUE_BYTES];
        new Random(seed * 31 + key * 1_000_003L + version).nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }

    /** Returns the total size of the files, ignoring those that the server deletes concurrently. */
    private static long directorySize(Path directory) {
        try (Stream<Path> paths = Files.list(directory)) {
            long bytes = 0;
            for (Path path : paths.toList()) {
                bytes += Files.isDirectory(path) ? directorySize(path) : size(path);
            }
            return bytes;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long size(Path file) throws IOException {
        try {
            return Files.size(file);
        } catch (NoSuchFileException deletedConcurrently) {
            return 0;
        }
    }
}
