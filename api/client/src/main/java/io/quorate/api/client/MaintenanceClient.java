package io.quorate.api.client;

import io.quorate.api.client.call.SnapshotDownloader;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Platform;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.DefragmentRequest;
import io.quorate.api.proto.DefragmentResponse;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.MoveLeaderRequest;
import io.quorate.api.proto.MoveLeaderResponse;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.SnapshotResponse;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Set;

/**
 * Client for the Maintenance service. Most methods apply only to the member that receives the
 * request, so use a client with a single endpoint. Thread-safe. See {@link Client} for blocking and
 * error handling.
 */
public final class MaintenanceClient {
    private final Client client;

    MaintenanceClient(Client client) {
        this.client = client;
    }

    /** Returns the status of the member. */
    public StatusResponse status() {
        return client.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }

    /** Lists, activates or deactivates alarms. */
    public AlarmResponse alarm(AlarmRequest request) {
        return client.call(MaintenanceGrpc.getAlarmMethod(), request);
    }

    /**
     * Defragments the member's store, returning free space to the file system. The member serves no
     * requests in the meantime.
     */
    public DefragmentResponse defragment() {
        return client.call(
                MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
    }

    /**
     * Returns a hash of the keys and their history, for comparing members.
     *
     * @param revision the last revision to include; 0 for the current one
     */
    public HashKVResponse hashKv(long revision) {
        return client.call(
                MaintenanceGrpc.getHashKVMethod(),
                HashKVRequest.newBuilder().setRevision(revision).build());
    }

    /** Transfers leadership to the given member. The endpoint must be the current leader. */
    public MoveLeaderResponse moveLeader(long targetId) {
        return client.call(
                MaintenanceGrpc.getMoveLeaderMethod(),
                MoveLeaderRequest.newBuilder().setTargetID(targetId).build());
    }

    /**
     * Streams a snapshot of the member's store in chunks. The last 32 bytes are the SHA-256 of all
     * preceding bytes. The stream is not resumed after a failure.
     *
     * <p>The snapshot has every write that was acknowledged before the call, so the call needs a
     * quorum. A member that runs etcd only checks that it knows a leader.
     */
    public ResponseStream<SnapshotResponse> snapshot() {
        return client.stream(
                MaintenanceGrpc.getSnapshotMethod(),
                SnapshotRequest.getDefaultInstance(),
                Duration.ZERO);
    }

    /**
     * Saves a {@linkplain #snapshot snapshot} to a file that only its owner can read. The file is
     * created atomically, after the checksum has been verified and the data has been synced to
     * disk.
     *
     * @return the file size in bytes
     * @throws IOException if the file cannot be written or the checksum does not match
     */
    public long saveSnapshot(Path file) throws IOException {
        Path temporaryFile = file.resolveSibling(file.getFileName() + ".part");
        try {
            // Another user may have left a link.
            Files.deleteIfExists(temporaryFile);
            long size;
            try (FileChannel out =
                            FileChannel.open(
                                    temporaryFile,
                                    Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                                    Platform.ownerOnlyFile());
                    ResponseStream<SnapshotResponse> chunks = snapshot()) {
                size = SnapshotDownloader.copy(chunks, out);
            }
            DurableFiles.publish(temporaryFile, file);
            return size;
        } finally {
            Files.deleteIfExists(temporaryFile);
        }
    }
}
