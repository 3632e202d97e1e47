package io.quorate.engine.formats.datadir;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;

import io.quorate.api.common.Platform;
import io.quorate.api.proto.datadir.Entry;
import io.quorate.api.proto.datadir.Metadata;
import io.quorate.api.proto.datadir.Record;
import io.quorate.api.proto.datadir.SnapshotFile;
import io.quorate.api.proto.datadir.WalSnapshot;
import io.quorate.api.proto.raft.ConfState;
import io.quorate.api.proto.raft.Snapshot;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Writes a write-ahead log, and the snapshot file that it refers to, for etcd 3.5 to 3.7. The
 * result is what an etcd follower has after it has received a snapshot and the entries that follow.
 * {@link EtcdWalReader} describes the framing.
 *
 * <p>Call {@link #writeSnapshot} at most once, then {@link #append} for each entry, and then {@link
 * #finish}. The caller syncs the files to disk. Not thread-safe.
 */
public final class EtcdWalWriter implements Closeable {
    /** The size to which etcd preallocates a WAL segment. */
    public static final long SEGMENT_BYTES = 64_000_000;

    private static final String FIRST_SEGMENT = "0000000000000000-0000000000000000.wal";
    private static final int FRAME_ALIGNMENT = 8;
    private static final int BUFFER_BYTES = 64 << 10;

    /** The field of a snapshot record that holds the configuration, since etcd 3.5. */
    private static final int WAL_CONF_STATE_FIELD = 3;

    private final FileChannel segment;
    private final CodedOutputStream out;
    private final CRC32C crc = new CRC32C();

    /**
     * Creates the only segment of the log. etcd accepts a segment of any size.
     *
     * @param directory an existing directory without WAL segments
     */
    public EtcdWalWriter(Path directory, LogIdentity identity) throws IOException {
        segment = createPrivateFile(directory.resolve(FIRST_SEGMENT));
        out = CodedOutputStream.newInstance(Channels.newOutputStream(segment), BUFFER_BYTES);
        writeRecord(Record.Kind.CRC, ByteString.EMPTY);
        writeRecord(
                Record.Kind.METADATA,
                Metadata.newBuilder()
                        .setNodeId(identity.memberId())
                        .setClusterId(identity.clusterId())
                        .build());
        writeRecord(Record.Kind.SNAPSHOT, WalSnapshot.getDefaultInstance());
    }

    /**
     * Writes a {@code .snap} file, and records its position in the log.
     *
     * @param directory the existing directory {@code member/snap}
     * @param position the last entry that the database includes; its index is positive
     * @param v2Store the v2 store as JSON, from which etcd 3.5 reads the membership
     */
    public void writeSnapshot(
            Path directory,
            LogPosition position,
            List<Long> voters,
            List<Long> learners,
            byte[] v2Store)
            throws IOException {
        ConfState conf =
                ConfState.newBuilder().addAllVoters(voters).addAllLearners(learners).build();
        var snapshot = Snapshot.newBuilder().setData(UnsafeByteOperations.unsafeWrap(v2Store));
        snapshot.getMetadataBuilder()
                .setConfState(conf)
                .setIndex(position.index())
                .setTerm(position.term());
        String name = "%016x-%016x.snap".formatted(position.term(), position.index());
        writeSnapshotFile(directory.resolve(name), snapshot.build());
        writeRecord(
                Record.Kind.SNAPSHOT,
                WalSnapshot.newBuilder()
                        .setIndex(position.index())
                        .setTerm(position.term())
                        .setUnknownFields(
                                UnknownFieldSet.newBuilder()
                                        .mergeLengthDelimitedField(
                                                WAL_CONF_STATE_FIELD, conf.toByteString())
                                        .build())
                        .build());
    }

    /** Streams a {@link SnapshotFile}, so that the v2 store is not copied. */
    private static void writeSnapshotFile(Path path, Snapshot snapshot) throws IOException {
        var checksum = new CRC32C();
        snapshot.writeTo(new CheckedOutputStream(OutputStream.nullOutputStream(), checksum));
        try (FileChannel file = createPrivateFile(path)) {
            var fields = CodedOutputStream.newInstance(Channels.newOutputStream(file));
            fields.writeUInt32(SnapshotFile.CRC_FIELD_NUMBER, (int) checksum.getValue());
            fields.writeMessage(SnapshotFile.DATA_FIELD_NUMBER, snapshot);
            fields.flush();
        }
    }

    /**
     * Appends an entry.
     *
     * @param entry follows the previous entry or the snapshot; its type is Raft's {@code EntryType}
     */
    public void append(LogEntry entry) throws IOException {
        writeRecord(
                Record.Kind.ENTRY,
                Entry.newBuilder()
                        .setKindValue(entry.type())
                        .setTerm(entry.term())
                        .setIndex(entry.index())
                        .setData(UnsafeByteOperations.unsafeWrap(entry.data()))
                        .build());
    }

    /**
     * Writes the hard state, which completes the log.
     *
     * @param state its commit index must lie between the snapshot and the last entry; etcd ignores
     *     a snapshot above the commit index
     */
    public void finish(HardState state) throws IOException {
        writeRecord(
                Record.Kind.STATE,
                io.quorate.api.proto.datadir.HardState.newBuilder()
                        .setTerm(state.term())
                        .setVote(state.vote())
                        .setCommit(state.commit())
                        .build());
        out.flush();
        // When etcd opens the segment, it preallocates the file up to its current size.
        segment.position(Math.max(segment.position(), SEGMENT_BYTES - Long.BYTES));
        out.writeFixed64NoTag(0);
        out.flush();
    }

    private void writeRecord(Record.Kind kind, MessageLite data) throws IOException {
        writeRecord(kind, data.toByteString());
    }

    private void writeRecord(Record.Kind kind, ByteString data) throws IOException {
        crc.update(data.asReadOnlyByteBuffer());
        Record record =
                Record.newBuilder()
                        .setKind(kind)
                        .setCrc((int) crc.getValue())
                        .setData(data)
                        .build();
        long length = record.getSerializedSize();
        int padding = Math.floorMod(-length, FRAME_ALIGNMENT);
        out.writeFixed64NoTag(padding == 0 ? length : length | (0x80L | padding) << 56);
        record.writeTo(out);
        out.writeRawBytes(new byte[padding]);
    }

    private static FileChannel createPrivateFile(Path path) throws IOException {
        return FileChannel.open(
                path,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                Platform.ownerOnlyFile());
    }

    @Override
    public void close() throws IOException {
        segment.close();
    }
}
