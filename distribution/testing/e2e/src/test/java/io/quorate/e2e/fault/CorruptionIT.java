package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Flips one bit in the files of a killed member and restarts it. The member must fail to start,
 * exit when it reads the corrupted data, or return its original HashKV. It must never serve wrong
 * data.
 *
 * <p>{@code -Dcorruptions=200} makes a long run. {@code -Dseed=N} selects the same bits if the
 * files are the same.
 */
@Tag("ci")
final class CorruptionIT {
    private static final int BIT_FLIPS = Integer.getInteger("corruptions", 8);
    private static final int WRITES = 600;
    private static final int KEYS = 150;

    /**
     * Extra writes that are not verified: corruption at the end of the WAL looks like a torn write
     * and is truncated.
     */
    private static final int TRAILING_WRITES = 10;

    @RegisterExtension final Members members = Members.perTest();

    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus"})
    @Tag("T21")
    void corruptedDataIsNeverServed(String plugin) throws IOException {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("corruption test: -Dcorruptions=" + BIT_FLIPS + " -Dseed=" + seed);
        Random random = new Random(seed);
        Member member = createMember("original", plugin);
        member.start();
        HashKVResponse expected;
        try (EtcdClient client = new EtcdClient(member)) {
            for (int i = 0; i < WRITES; i++) put(client, random);
            CompactionRequest compaction =
                    CompactionRequest.newBuilder().setRevision(WRITES / 2).build();
            Futures.getUnchecked(client.kv.compact(compaction));
            expected = hash(client, WRITES);
            for (int i = 0; i < TRAILING_WRITES; i++) put(client, random);
        }
        member.kill();
        Member intactMember = createMember("intact", plugin);
        copyDirectory(member.dataDir(), intactMember.dataDir());
        assertFalse(detectsCorruption(intactMember, expected), intactMember::diagnostics);
        intactMember.kill();
        int detectedCount = 0;
        for (int i = 0; i < BIT_FLIPS; i++) {
            Member corruptedMember = createMember("corrupted", plugin);
            copyDirectory(member.dataDir(), corruptedMember.dataDir());
            System.out.println("corrupted: " + flipOneBit(corruptedMember.dataDir(), random));
            if (detectsCorruption(corruptedMember, expected)) detectedCount++;
            corruptedMember.kill();
        }
        assertTrue(detectedCount > 0, "no corruption was detected in any run");
    }

    private Member createMember(String name, String plugin) {
        return members.create(
                name,
                Binaries.quorate(),
                "--storage-log=" + plugin,
                "--storage-state=" + plugin,
                "--snapshot-count=10",
                "--snapshot-catchup-entries=50");
    }

    /**
     * Returns true if the member fails to start or exits. Otherwise asserts that its data is
     * intact.
     */
    private static boolean detectsCorruption(Member member, HashKVResponse expected) {
        CompletableFuture<String> ready = member.whenReady();
        member.launch();
        try {
            ready.orTimeout(120, TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            assertTrue(member.exitsWithin(60, TimeUnit.SECONDS), member::diagnostics);
            return true;
        }
        try (EtcdClient client = new EtcdClient(member)) {
            HashKVResponse actual = hash(client, WRITES);
            assertEquals(expected.getHash(), actual.getHash(), member::diagnostics);
            assertEquals(expected.getCompactRevision(), actual.getCompactRevision());
            return false;
        } catch (StatusRuntimeException e) {
            assertTrue(member.exitsWithin(60, TimeUnit.SECONDS), () -> e + member.diagnostics());
            return true;
        }
    }

    private static void put(EtcdClient client, Random random) {
        byte[] value = new byte[random.nextInt(2000)];
        random.nextBytes(value);
        client.kvBlocking.put(
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("key" + random.nextInt(KEYS)))
                        .setValue(ByteString.copyFrom(value))
                        .build());
    }

    private static HashKVResponse hash(EtcdClient client, long revision) {
        return MaintenanceGrpc.newBlockingStub(client.channel)
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
    }

    private static void copyDirectory(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) Files.copy(file, to.resolve(from.relativize(file)));
        }
    }

    /** Flips a bit in a non-zero byte, because files are preallocated with zeros. */
    private static String flipOneBit(Path directory, Random random) throws IOException {
        List<Path> files = new ArrayList<>();
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path file : paths.filter(Files::isRegularFile).sorted().toList()) {
                if (Files.size(file) > 0 && !file.endsWith("README")) files.add(file);
            }
        }
        while (true) {
            Path file = files.get(random.nextInt(files.size()));
            byte[] bytes = Files.readAllBytes(file);
            int offset = random.nextInt(bytes.length);
            while (offset < bytes.length && bytes[offset] == 0) offset++;
            if (offset == bytes.length) continue;
            bytes[offset] ^= (byte) (1 << random.nextInt(8));
            Files.write(file, bytes);
            return "byte " + offset + " of " + directory.relativize(file);
        }
    }
}
