package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Compares flags that take effect at start-up with etcd. */
@Tag("ci")
final class StartFlagsIT {
    private static final String DEFRAGMENTED_MESSAGE = "finished defragmenting directory";
    private static final String SKIPPED_MESSAGE = "Skipping defragmentation";

    @RegisterExtension final Members members = Members.perTest();

    private static Map<String, Path> serverBinaries() {
        return Map.of("etcd", Binaries.etcd37(), "quorate", Binaries.quorate());
    }

    @Test
    @Tag("FL-98")
    void bootstrapDefragRunsOnlyAboveThreshold() {
        for (var server : serverBinaries().entrySet()) {
            Member member = members.start(server.getKey(), server.getValue());
            // The file backend reclaims 8 MiB of garbage or more by itself.
            putKeys(member, 12, 512 << 10);
            // A clean stop flushes the state store, so that later deletions leave garbage on disk.
            member.stop();
            member.start();
            deleteAllAndCompact(member);
            member.stop();
            member.addFlags("--bootstrap-defrag-threshold-megabytes=1000").start();
            member.stop();
            assertTrue(member.log().contains(SKIPPED_MESSAGE), member::diagnostics);
            assertTrue(!member.log().contains(DEFRAGMENTED_MESSAGE), member::diagnostics);
            long sizeBefore = stateSize(member);
            member.addFlags("--bootstrap-defrag-threshold-megabytes=2").start();
            assertTrue(member.log().contains(DEFRAGMENTED_MESSAGE), member::diagnostics);
            // The old files are deleted in the background, so stop before measuring.
            member.stop();
            assertTrue(stateSize(member) < sizeBefore, () -> sizeBefore + member.diagnostics());
        }
    }

    private static void putKeys(Member member, int keyCount, int valueBytes) {
        try (EtcdClient client = new EtcdClient(member)) {
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(client.channel);
            ByteString value = ByteString.copyFrom(new byte[valueBytes]);
            for (int i = 0; i < keyCount; i++) {
                kv.put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k" + i))
                                .setValue(value)
                                .build());
            }
        }
    }

    private static void deleteAllAndCompact(Member member) {
        try (EtcdClient client = new EtcdClient(member)) {
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(client.channel);
            long revision =
                    kv.deleteRange(
                                    DeleteRangeRequest.newBuilder()
                                            .setKey(ByteString.copyFromUtf8("k"))
                                            .setRangeEnd(ByteString.copyFromUtf8("l"))
                                            .build())
                            .getHeader()
                            .getRevision();
            kv.compact(
                    CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
        }
    }

    /**
     * Returns the size of the state store: {@code member/state} in Quorate and {@code member/snap}
     * in etcd.
     */
    private static long stateSize(Member member) {
        Path state = member.dataDir().resolve("member").resolve("state");
        Path directory =
                Files.exists(state) ? state : member.dataDir().resolve("member").resolve("snap");
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** etcd locks only its database; Quorate locks all of its memory. */
    @Test
    @Tag("FL-13")
    void mlockFlagLocksMemory() throws IOException {
        assumeTrue(mayLockMemory(), "this process lacks CAP_IPC_LOCK");
        for (var server : serverBinaries().entrySet()) {
            Member member = members.start(server.getKey(), server.getValue(), "--memory-mlock");
            // Read VmRSS first: both values grow, so reading it last could make it exceed VmLck.
            long residentKilobytes = procStatusKilobytes(member.pid(), "VmRSS");
            long lockedKilobytes = procStatusKilobytes(member.pid(), "VmLck");
            assertTrue(lockedKilobytes > 0, member::diagnostics);
            if (server.getKey().equals("etcd")) continue;
            assertTrue(
                    lockedKilobytes >= residentKilobytes,
                    () -> lockedKilobytes + " locked of " + residentKilobytes);
        }
    }

    private static boolean mayLockMemory() throws IOException {
        String effectiveCapabilities =
                Files.readAllLines(Path.of("/proc/self/status")).stream()
                        .filter(line -> line.startsWith("CapEff:"))
                        .findFirst()
                        .orElse("CapEff:\t0")
                        .substring(8);
        return (Long.parseUnsignedLong(effectiveCapabilities, 16) >>> 14 & 1) != 0;
    }

    private static long procStatusKilobytes(long pid, String name) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
                .filter(line -> line.startsWith(name + ":"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElse(0);
    }

    @Test
    @Tag("FL-86")
    @Tag("FL-87")
    @Tag("PK-18")
    void fullLogIsRotatedToTimestampedFile() throws IOException {
        for (var server : serverBinaries().entrySet()) {
            Path directory = members.newDirectory("logs");
            Path file = directory.resolve("etcd.log");
            Files.write(file, new byte[1 << 20]);
            Member member =
                    members.start(
                            server.getKey(),
                            server.getValue(),
                            "--log-outputs=stderr," + file,
                            "--enable-log-rotation",
                            "--log-rotation-config-json={\"maxsize\":1}");
            member.stop();
            try (Stream<Path> files = Files.list(directory)) {
                List<String> names =
                        files.map(path -> path.getFileName().toString()).sorted().toList();
                assertEquals(2, names.size(), names::toString);
                assertTrue(
                        names.get(0)
                                .matches(
                                        "etcd-\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\d\\.\\d{3}\\.log"),
                        names::toString);
                assertEquals("etcd.log", names.get(1));
            }
            assertTrue(Files.readString(file).contains("ready to serve client requests"));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\'',
            value = {
                "default | {} | --log-outputs requires a single file path when"
                        + " --log-rotate-config-json is defined",
                "a.log,b.log | {} | --log-outputs requires a single file path when",
                "a.log | {] | improperly formatted log rotation config: ",
                "a.log | {\"maxsize\":\"1\"} | invalid log rotation config: ",
            })
    @Tag("FL-86")
    @Tag("FL-87")
    @Tag("PK-18")
    void invalidLogRotationConfigIsRejected(String outputs, String json, String expected) {
        for (var server : serverBinaries().entrySet()) {
            Member member =
                    members.create(
                            server.getKey(),
                            server.getValue(),
                            "--log-outputs=" + outputs,
                            "--enable-log-rotation",
                            "--log-rotation-config-json=" + json);
            member.launch();
            assertEquals(1, member.awaitExit(), member::diagnostics);
            assertTrue(member.log().contains(expected), member::diagnostics);
        }
    }
}
