package io.quorate.engine.server.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Sha256;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltStateStore;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.config.ServerConfig.Storage;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2Result;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Tests restoring new members from the snapshot of an in-process member. */
@Timeout(120)
@Tag("ci")
class SnapshotRestoreIT {
    private static final String PEER_URL = "http://127.0.0.1:2380";

    @TempDir Path directory;

    @Test
    @Tag("UT-03")
    void restoredMemberServesSnapshotData() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        int hash;
        try (LiveMember source = new LiveMember(directory.resolve("old"), "file")) {
            for (int i = 0; i < 300; i++) source.put("key" + i, "value" + i);
            source.kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(utf8("key7")).build());
            hash = source.hashKv();
            source.saveSnapshot(snapshot);
        }
        restore(restoreRequest(snapshot, "restored", 0));
        try (LiveMember restoredMember = new LiveMember(directory.resolve("restored"), "file")) {
            assertEquals(hash, restoredMember.hashKv());
            assertEquals("value8", restoredMember.get("key8"));
            assertEquals("", restoredMember.get("key7"));
            Member self =
                    restoredMember
                            .cluster
                            .memberList(MemberListRequest.getDefaultInstance())
                            .getMembers(0);
            assertEquals("a", self.getName());
            long revision = restoredMember.put("after", "restore");
            assertEquals(303, revision);
        }
        try (LiveMember restartedMember = new LiveMember(directory.resolve("restored"), "file")) {
            assertEquals("restore", restartedMember.get("after"));
        }
    }

    @Test
    @Tag("UT-05")
    void bumpedRevisionIsMarkedCompacted() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        try (LiveMember source = new LiveMember(directory.resolve("old"), "file")) {
            for (int i = 0; i < 10; i++) source.put("k", "v" + i);
            source.saveSnapshot(snapshot);
        }
        restore(restoreRequest(snapshot, "restored", 90_000_000_000_000L));
        try (LiveMember restoredMember = new LiveMember(directory.resolve("restored"), "file")) {
            assertEquals("v9", restoredMember.get("k"));
            assertTrue(restoredMember.put("x", "y") >= 90_000_000_000_012L);
            StatusRuntimeException thrown =
                    assertThrows(
                            StatusRuntimeException.class,
                            () ->
                                    restoredMember.kv.range(
                                            RangeRequest.newBuilder()
                                                    .setKey(utf8("k"))
                                                    .setRevision(11)
                                                    .build()));
            assertEquals(
                    "etcdserver: mvcc: required revision has been compacted",
                    thrown.getStatus().getDescription());
            assertEquals(Status.Code.OUT_OF_RANGE, thrown.getStatus().getCode());
        }
    }

    @Test
    @Tag("UT-07")
    void snapshotHashEqualsMemberHash() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        int hash;
        try (LiveMember source = new LiveMember(directory.resolve("old"), "memory")) {
            for (int i = 0; i < 50; i++) source.put("k" + i % 5, "v" + i);
            source.kv.compact(
                    CompactionRequest.newBuilder().setRevision(30).setPhysical(true).build());
            hash = source.hashKv();
            source.saveSnapshot(snapshot);
        }
        try (BoltFile file = BoltFile.open(snapshot);
                StateWriter state = StateWriter.open(new BoltStateStore(file))) {
            assertEquals(hash, state.kv().hashKv(0).hash());
            assertEquals(30, state.kv().hashKv(0).compactRevision());
        }
    }

    @Test
    @Tag("UT-04")
    void rejectedRestoreLeavesTargetUnchanged() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        try (LiveMember source = new LiveMember(directory.resolve("old"), "memory")) {
            for (int i = 0; i < 500; i++) source.put("key" + i, "value" + i);
            source.saveSnapshot(snapshot);
        }
        byte[] originalBytes = Files.readAllBytes(snapshot);

        Files.write(snapshot, Arrays.copyOf(originalBytes, originalBytes.length - 32));
        assertRejected(
                ConfigException.class,
                snapshot,
                "snapshot missing hash but --skip-hash-check=false");

        byte[] corruptedBytes = originalBytes.clone();
        corruptedBytes[originalBytes.length / 2] ^= 1;
        Files.write(snapshot, corruptedBytes);
        assertRejected(StorageException.CorruptionException.class, snapshot, "expected sha256 [");

        Files.write(snapshot, Arrays.copyOf(originalBytes, originalBytes.length / 2));
        assertRejected(StorageException.CorruptionException.class, snapshot, "is truncated");

        Files.write(snapshot, new byte[8192]);
        assertRejected(
                StorageException.IncompatibleFormatException.class,
                snapshot,
                "is not a bbolt file");

        Files.write(snapshot, originalBytes);
        Files.createDirectories(directory.resolve("target/existing"));
        ConfigException notEmptyError =
                assertThrows(
                        ConfigException.class,
                        () -> restore(restoreRequest(snapshot, "target", 0)));
        assertEquals(
                "data-dir \"" + directory.resolve("target") + "\" not empty or could not be read",
                notEmptyError.getMessage());
    }

    /**
     * The fixtures were written by upstream etcd releases; {@code engine/etcd-formats} documents
     * their content.
     */
    @ParameterizedTest
    @ValueSource(strings = {"2.3.8", "3.4.23"})
    void restoresV2KeysFromEtcdDataDirectory(String version) throws Exception {
        Path etcdDataDir = directory.resolve("etcd");
        unpack(Path.of("../etcd-formats/src/test/resources/etcd-" + version + ".zip"), etcdDataDir);
        restore(restoreRequest(etcdDataDir, "restored", 0));
        try (OfflineState offlineState =
                        OfflineState.open(
                                directory.resolve("restored"),
                                Optional.empty(),
                                Map.of(),
                                Duration.ofSeconds(10));
                StateWriter state = StateWriter.open(offlineState.store())) {
            var found = (V2Result.Found) state.v2Store().get("/1/message");
            assertEquals("<b> & \"ü\" 😀", ((V2Node.File) found.node()).value());
            assertEquals(50, state.v2Store().index());
        }
        try (LiveMember restoredMember = new LiveMember(directory.resolve("restored"), "file")) {
            assertEquals(2, restoredMember.put("first", "key"));
        }
    }

    private static void unpack(Path zip, Path targetDir) throws IOException {
        try (FileSystem files = FileSystems.newFileSystem(zip);
                Stream<Path> paths = Files.walk(files.getPath("/"))) {
            for (Path file : paths.filter(Files::isRegularFile).toList()) {
                Path target = targetDir.resolve(file.toString().substring(1));
                Files.createDirectories(target.getParent());
                Files.copy(file, target);
            }
        }
    }

    private static void restore(SnapshotRestore.Request request) throws IOException {
        SnapshotRestore.run(request, (message, fields) -> {});
    }

    private void assertRejected(
            Class<? extends Exception> type, Path snapshot, String expectedMessage) {
        Exception e = assertThrows(type, () -> restore(restoreRequest(snapshot, "target", 0)));
        assertTrue(e.getMessage().contains(expectedMessage), e.getMessage());
        assertFalse(Files.exists(directory.resolve("target")));
    }

    @ParameterizedTest
    @CsvSource({
        "meta, storageVersion, 3.8.0",
        "cluster, clusterVersion, 3.10.0",
        "meta, storageVersion, 4.0.0"
    })
    void snapshotOfNewerEtcdIsRejectedBeforeAnyWrite(String bucket, String key, String version)
            throws IOException {
        var content = new ByteArrayOutputStream();
        BoltWriter.plan(
                        sink -> {
                            for (String name : List.of("cluster", "meta")) {
                                sink.beginBucket(utf8(name).toByteArray());
                                if (name.equals(bucket)) {
                                    sink.put(utf8(key).toByteArray(), utf8(version).toByteArray());
                                }
                            }
                        })
                .writeTo(content);
        content.write(Sha256.newDigest().digest(content.toByteArray()));
        Path snapshot = Files.write(directory.resolve("snapshot.db"), content.toByteArray());
        String message =
                assertThrows(
                                StorageException.IncompatibleFormatException.class,
                                () -> restore(restoreRequest(snapshot, "restored", 0)))
                        .getMessage();
        assertTrue(message.contains("supports versions up to 3.7"), message);
        assertFalse(Files.exists(directory.resolve("restored")));
    }

    private SnapshotRestore.Request restoreRequest(
            Path snapshot, String target, long revisionBump) {
        return new SnapshotRestore.Request(
                snapshot,
                false,
                new RestoredMember(
                        OptionalLong.of(revisionBump),
                        "a",
                        PEER_URL,
                        "a=" + PEER_URL,
                        "restored",
                        directory.resolve(target),
                        Optional.empty(),
                        Storage.of("file")));
    }

    private static ByteString utf8(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
