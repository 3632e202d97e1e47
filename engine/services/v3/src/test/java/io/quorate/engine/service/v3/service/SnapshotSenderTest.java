package io.quorate.engine.service.v3.service;

import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.getAll;
import static io.quorate.engine.service.v3.TestRequests.put;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.SnapshotResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.formats.bbolt.BoltCursor;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** Tests snapshot streaming through a gRPC client. */
class SnapshotSenderTest {
    private static final int BLOB_BYTES = 32 << 10;

    @AutoClose private final V3Server server = new V3Server();

    @TempDir Path directory;

    @Test
    @Tag("MA-14")
    @Tag("MA-15")
    @Tag("MA-16")
    void snapshotIsSentInBlobsFollowedByDigest() throws IOException {
        putKeys(1000);
        List<SnapshotResponse> messages = new ArrayList<>();
        requestSnapshot().forEachRemaining(messages::add);

        SnapshotResponse digestMessage = messages.removeLast();
        long totalBytes = 0;
        for (SnapshotResponse message : messages) totalBytes += message.getBlob().size();
        assertTrue(totalBytes > 1000 * 1024, totalBytes + " bytes");
        long remainingBytes = totalBytes;
        for (SnapshotResponse message : messages) {
            remainingBytes -= message.getBlob().size();
            assertEquals(remainingBytes, message.getRemainingBytes());
            assertEquals(
                    Math.min(BLOB_BYTES, remainingBytes + message.getBlob().size()),
                    message.getBlob().size());
            assertEquals("3.7.0", message.getVersion());
            assertFalse(message.hasHeader());
        }
        assertEquals(0, digestMessage.getRemainingBytes());
        assertEquals("3.7.0", digestMessage.getVersion());
        messages.add(digestMessage);
        try (BoltFile file = saveAndOpen(messages)) {
            assertEquals(totalBytes, file.sizeInBytes());
            assertArrayEquals(digestMessage.getBlob().toByteArray(), file.computeDigest());
        }
    }

    @Test
    @Tag("MA-17")
    @Tag("DD-05")
    @Tag("DD-07")
    void snapshotHasEtcdBuckets() throws IOException {
        server.kv.put(put("k", "v"));
        List<SnapshotResponse> messages = new ArrayList<>();
        requestSnapshot().forEachRemaining(messages::add);
        try (BoltFile file = saveAndOpen(messages)) {
            file.check();
            List<String> bucketNames =
                    file.bucketNames().stream().map(SnapshotSenderTest::text).toList();
            assertEquals(
                    List.of(
                            "alarm",
                            "auth",
                            "authRoles",
                            "authUsers",
                            "cluster",
                            "key",
                            "lease",
                            "members",
                            "members_removed",
                            "meta"),
                    bucketNames);
            assertEquals("3.7.0", text(readValue(file, "meta", "storageVersion")));
            assertEquals("3.7.0", text(readValue(file, "cluster", "clusterVersion")));
            assertEquals(
                    "{\"voters\":["
                            + Long.toUnsignedString(server.node.cluster().memberId())
                            + "],\"auto_leave\":false}",
                    text(readValue(file, "meta", "confState")));
            assertArrayEquals(
                    longBytes(server.node.cluster().appliedIndex()),
                    readValue(file, "meta", "consistent_index"));
            assertArrayEquals(
                    longBytes(server.node.cluster().term()), readValue(file, "meta", "term"));
        }
    }

    /** The read view is opened before the first message, so later writes are not included. */
    @Test
    @Tag("MA-14")
    void concurrentWritesSucceedAndAreNotInSnapshot() throws IOException {
        putKeys(3000);
        Iterator<SnapshotResponse> stream = requestSnapshot();
        List<SnapshotResponse> messages = new ArrayList<>();
        messages.add(stream.next());
        long snapshotRevision = server.kv.range(getAll()).getHeader().getRevision();
        server.kv.put(put("zz", "written after the first blob"));
        stream.forEachRemaining(messages::add);

        long newestRevision = 0;
        try (BoltFile file = saveAndOpen(messages);
                BoltCursor cursor = file.cursor(utf8("key"), null, null)) {
            file.check();
            assertArrayEquals(file.storedDigest().orElseThrow(), file.computeDigest());
            while (cursor.next()) newestRevision = ByteBuffer.wrap(cursor.key()).getLong();
        }
        assertEquals(snapshotRevision, newestRevision);
    }

    @Test
    void cancellationEndsTheCall() {
        putKeys(3000);
        AtomicReference<Iterator<SnapshotResponse>> stream = new AtomicReference<>();
        Context.CancellableContext callContext = Context.current().withCancellation();
        callContext.run(() -> stream.set(requestSnapshot()));
        stream.get().next();

        callContext.cancel(null);

        assertThrows(
                StatusRuntimeException.class, () -> stream.get().forEachRemaining(chunk -> {}));
        String cancelledSample =
                "grpc_server_handled_total{grpc_code=\"Canceled\",grpc_method=\"Snapshot\",grpc_service=\"etcdserverpb.Maintenance\",grpc_type=\"server_stream\"}"
                        + " 1\n";
        Wait.until(() -> server.metricsText().contains(cancelledSample));
    }

    @Test
    @Timeout(120)
    @Tag("ci")
    void stalledClientIsAbortedWhenAnotherSnapshotWaits() {
        putKeys(20_000);
        List<Iterator<SnapshotResponse>> stalledStreams =
                List.of(requestSnapshot(), requestSnapshot());
        stalledStreams.forEach(Iterator::next);

        requestSnapshot().forEachRemaining(message -> {});

        assertThrows(
                StatusRuntimeException.class,
                () -> stalledStreams.forEach(stream -> stream.forEachRemaining(message -> {})));
    }

    /** On a virtual thread, the export would wait behind all runnable requests after each slice. */
    @Test
    void snapshotIsReadOnAPlatformThread() {
        putKeys(20_000);
        Iterator<SnapshotResponse> stream = requestSnapshot();

        // Flow control keeps the sender in the middle of the export.
        stream.next();

        // The result does not include virtual threads.
        assertTrue(
                Thread.getAllStackTraces().values().stream()
                        .flatMap(Arrays::stream)
                        .anyMatch(frame -> frame.getClassName().endsWith(".SnapshotExporter")));
        stream.forEachRemaining(message -> {});
    }

    private Iterator<SnapshotResponse> requestSnapshot() {
        return server.maintenance.snapshot(SnapshotRequest.getDefaultInstance());
    }

    private BoltFile saveAndOpen(List<SnapshotResponse> messages) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (SnapshotResponse message : messages) message.getBlob().writeTo(bytes);
        return BoltFile.open(Files.write(directory.resolve("snapshot.db"), bytes.toByteArray()));
    }

    private static byte[] readValue(BoltFile file, String bucket, String key) {
        try (BoltCursor cursor = file.cursor(utf8(bucket), utf8(key), null)) {
            assertTrue(cursor.next());
            assertEquals(key, text(cursor.key()));
            return cursor.value();
        }
    }

    private void putKeys(int keyCount) {
        ByteString value = ByteString.copyFrom(new byte[1 << 10]);
        for (int first = 0; first < keyCount; first += 100) {
            TxnRequest.Builder batch = TxnRequest.newBuilder();
            for (int i = first; i < first + 100; i++) {
                batch.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(bytes("key%05d".formatted(i)))
                        .setValue(value);
            }
            server.kv.txn(batch.build());
        }
    }

    private static byte[] longBytes(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
