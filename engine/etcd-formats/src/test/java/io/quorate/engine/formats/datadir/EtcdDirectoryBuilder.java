package io.quorate.engine.formats.datadir;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;

import io.quorate.api.proto.datadir.Entry;
import io.quorate.api.proto.datadir.HardState;
import io.quorate.api.proto.datadir.LoggedRequest;
import io.quorate.api.proto.datadir.Metadata;
import io.quorate.api.proto.datadir.Record;
import io.quorate.api.proto.datadir.Snapshot;
import io.quorate.api.proto.datadir.SnapshotFile;
import io.quorate.api.proto.datadir.V2Request;
import io.quorate.api.proto.datadir.WalSnapshot;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Writes a data directory in etcd's format, for states that are hard to produce with upstream etcd.
 */
final class EtcdDirectoryBuilder {
    private final Path walDirectory;
    private final Path snapDirectory;
    private final RollingCrc crc = new RollingCrc();
    private ByteArrayOutputStream walContent = new ByteArrayOutputStream();
    private int fileSequence;
    private long firstIndex;
    private long lastIndex;

    EtcdDirectoryBuilder(Path dataDir) throws IOException {
        walDirectory = Files.createDirectories(dataDir.resolve("member/wal"));
        snapDirectory = Files.createDirectories(dataDir.resolve("member/snap"));
        writeWalHeader();
        appendSnapshotRecord(0, 0);
    }

    private void writeWalHeader() {
        appendRecord(Record.Kind.CRC, new byte[0]);
        appendRecord(
                Record.Kind.METADATA, Metadata.newBuilder().setNodeId(1).setClusterId(2).build());
    }

    /** Finishes the current WAL file and starts the next one. */
    EtcdDirectoryBuilder cut() throws IOException {
        writeWalFile(0);
        fileSequence++;
        firstIndex = lastIndex + 1;
        walContent = new ByteArrayOutputStream();
        writeWalHeader();
        return this;
    }

    /** Writes the current WAL file, followed by preallocated zeros. */
    Path writeWalFile(int preallocatedBytes) throws IOException {
        walContent.writeBytes(new byte[preallocatedBytes]);
        return Files.write(
                walDirectory.resolve("%016x-%016x.wal".formatted(fileSequence, firstIndex)),
                walContent.toByteArray());
    }

    EtcdDirectoryBuilder appendV2Put(long index, long term, String key, String value) {
        V2Request request =
                V2Request.newBuilder()
                        .setMethod(ByteString.copyFromUtf8("PUT"))
                        .setPath(ByteString.copyFromUtf8("/1" + key))
                        .setValue(ByteString.copyFromUtf8(value))
                        .build();
        return appendEntry(index, term, LoggedRequest.newBuilder().setV2(request).build());
    }

    EtcdDirectoryBuilder appendEntry(long index, long term, MessageLite request) {
        lastIndex = index;
        return appendRecord(
                Record.Kind.ENTRY,
                Entry.newBuilder()
                        .setIndex(index)
                        .setTerm(term)
                        .setData(request.toByteString())
                        .build());
    }

    EtcdDirectoryBuilder appendCommitIndex(long index) {
        return appendRecord(Record.Kind.STATE, HardState.newBuilder().setCommit(index).build());
    }

    EtcdDirectoryBuilder appendSnapshotRecord(long index, long term) {
        return appendRecord(
                Record.Kind.SNAPSHOT,
                WalSnapshot.newBuilder().setIndex(index).setTerm(term).build());
    }

    /** Writes a snapshot with one key, and records it in the WAL. */
    EtcdDirectoryBuilder writeSnapshot(long index, long term, String key, String value)
            throws IOException {
        String noExpiry = "\"ExpireTime\":\"0001-01-01T00:00:00Z\"";
        String json =
                """
                {"Root":{"Path":"/","CreatedIndex":0,"ModifiedIndex":0,%1$s,"Value":"","Children":{
                 "1":{"Path":"/1","CreatedIndex":0,"ModifiedIndex":0,%1$s,"Value":"","Children":{
                  "%2$s":{"Path":"/1/%2$s","CreatedIndex":%4$d,"ModifiedIndex":%4$d,%1$s,"Value":"%3$s","Children":null}}}}},
                 "CurrentIndex":%4$d,"CurrentVersion":2}
                """
                        .formatted(noExpiry, key.substring(1), value, index);
        Snapshot snapshot =
                Snapshot.newBuilder()
                        .setData(ByteString.copyFromUtf8(json))
                        .setPosition(Snapshot.Position.newBuilder().setIndex(index).setTerm(term))
                        .build();
        String name = "%016x-%016x.snap".formatted(term, index);
        return writeSnapshotFile(name, snapshot.toByteArray()).appendSnapshotRecord(index, term);
    }

    /** Writes a snapshot file with the given content and a valid checksum. */
    EtcdDirectoryBuilder writeSnapshotFile(String name, byte[] content) throws IOException {
        RollingCrc snapshotCrc = new RollingCrc();
        snapshotCrc.update(content);
        var snapshotFile = SnapshotFile.newBuilder().setCrc(snapshotCrc.sum());
        Files.write(
                snapDirectory.resolve(name),
                snapshotFile.setData(ByteString.copyFrom(content)).build().toByteArray());
        return this;
    }

    private EtcdDirectoryBuilder appendRecord(Record.Kind kind, MessageLite content) {
        return appendRecord(kind, content.toByteArray());
    }

    /** Appends a record with the given data and a valid checksum. */
    EtcdDirectoryBuilder appendRecord(Record.Kind kind, byte[] data) {
        Record.Builder record = Record.newBuilder().setKind(kind);
        if (kind != Record.Kind.CRC) {
            crc.update(data);
            record.setData(ByteString.copyFrom(data));
        }
        byte[] bytes = record.setCrc(crc.sum()).build().toByteArray();
        int padding = -bytes.length & 7;
        long frameHeader = bytes.length | (padding == 0 ? 0 : (0x80L | padding) << 56);
        walContent.writeBytes(
                ByteBuffer.allocate(8 + bytes.length + padding)
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .putLong(frameHeader)
                        .put(bytes)
                        .array());
        return this;
    }
}
