package io.quorate.api.client.call;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Server;
import io.grpc.stub.StreamObserver;
import io.quorate.api.client.Client;
import io.quorate.api.client.FakeCluster;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.SnapshotResponse;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Tests saving snapshots from a server that sends chunks of random size. Replay with {@code
 * -Dseed=N}.
 */
@Timeout(60)
final class SnapshotDownloaderTest {
    private final long seed = Long.getLong("seed", System.nanoTime());
    private final Random random = new Random(seed);

    @TempDir Path dir;

    private static byte[] withChecksum(byte[] content) throws Exception {
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        snapshot.writeBytes(content);
        snapshot.writeBytes(MessageDigest.getInstance("SHA-256").digest(content));
        return snapshot.toByteArray();
    }

    private void serveAndSaveSnapshot(byte[] snapshotBytes, int maxChunkBytes, Path file)
            throws IOException {
        Server server =
                FakeCluster.serverBuilderOnEphemeralPort()
                        .addService(
                                new MaintenanceGrpc.MaintenanceImplBase() {
                                    @Override
                                    public void snapshot(
                                            SnapshotRequest request,
                                            StreamObserver<SnapshotResponse> out) {
                                        for (int position = 0; position < snapshotBytes.length; ) {
                                            int count =
                                                    Math.min(
                                                            snapshotBytes.length - position,
                                                            1 + random.nextInt(maxChunkBytes));
                                            out.onNext(
                                                    SnapshotResponse.newBuilder()
                                                            .setBlob(
                                                                    ByteString.copyFrom(
                                                                            snapshotBytes,
                                                                            position,
                                                                            count))
                                                            .build());
                                            position += count;
                                        }
                                        out.onCompleted();
                                    }
                                })
                        .build()
                        .start();
        try (Client client =
                Client.connect(ClientConfig.of("http://127.0.0.1:" + server.getPort()))) {
            assertEquals(snapshotBytes.length, client.maintenance().saveSnapshot(file));
        } finally {
            server.shutdownNow();
        }
    }

    @Test
    void savedFileMatchesSnapshotForAnyChunking() throws Exception {
        System.out.println("seed " + seed);
        for (int maxChunkBytes : new int[] {7, 40, 100_000}) {
            byte[] content = new byte[random.nextInt(maxChunkBytes * 30)];
            random.nextBytes(content);
            byte[] snapshot = withChecksum(content);
            Path file = dir.resolve("snapshot-" + maxChunkBytes);
            serveAndSaveSnapshot(snapshot, maxChunkBytes, file);
            assertArrayEquals(snapshot, Files.readAllBytes(file));
        }
    }

    @Test
    void corruptOrTruncatedSnapshotLeavesNoFile() throws Exception {
        byte[] corruptSnapshot = withChecksum(new byte[10_000]);
        corruptSnapshot[random.nextInt(corruptSnapshot.length)] ^= 1;
        Path file = dir.resolve("snapshot");
        var failure =
                assertThrows(
                        IOException.class,
                        () -> serveAndSaveSnapshot(corruptSnapshot, 1_000, file));
        assertTrue(failure.getMessage().contains("SHA-256"));
        assertThrows(IOException.class, () -> serveAndSaveSnapshot(new byte[10], 4, file));
        assertFalse(Files.exists(file));
        try (Stream<Path> files = Files.list(dir)) {
            assertEquals(0, files.count());
        }
    }
}
