package io.quorate.engine.node.codec;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;

import io.quorate.api.proto.raft.SnapshotMetadata;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Snapshot;

import org.jspecify.annotations.Nullable;

import java.io.IOException;

/** Encodes the snapshot field of a Raft message as etcd's {@code raftpb.Snapshot}. */
final class SnapshotMetadataCodec {
    private static final int DATA = 1 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int METADATA = 2 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    /** Has room for the IDs of more than a thousand members. */
    private static final int MAX_METADATA_BYTES = 16 << 10;

    private static final Parser<SnapshotMetadata> METADATA_PARSER =
            DiscardUnknownFieldsParser.wrap(SnapshotMetadata.parser());

    private SnapshotMetadataCodec() {}

    /** Converts a snapshot without copying its data, which may be a whole v2 store. */
    static io.quorate.api.proto.raft.Snapshot toProto(Snapshot snapshot) {
        ConfState conf = snapshot.conf();
        var metadata = SnapshotMetadata.newBuilder();
        metadata.setIndex(snapshot.index()).setTerm(snapshot.term());
        metadata.getConfStateBuilder()
                .addAllVoters(conf.voters())
                .addAllLearners(conf.learners())
                .addAllVotersOutgoing(conf.votersOutgoing())
                .addAllLearnersNext(conf.learnersNext())
                .setAutoLeave(conf.autoLeave());
        return io.quorate.api.proto.raft.Snapshot.newBuilder()
                .setData(UnsafeByteOperations.unsafeWrap(snapshot.data()))
                .setMetadata(metadata)
                .build();
    }

    /**
     * Reads a length-prefixed snapshot, and copies its data only once. Returns null for the empty
     * snapshot that etcd 3.5 includes in every message.
     */
    static @Nullable Snapshot read(CodedInputStream in) throws IOException {
        int outerLimit = in.pushLimit(in.readRawVarint32());
        byte[] data = {};
        SnapshotMetadata metadata = SnapshotMetadata.getDefaultInstance();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case DATA -> data = in.readByteArray();
                case METADATA -> metadata = readMetadata(in);
                default -> in.skipField(tag);
            }
        }
        in.popLimit(outerLimit);
        if (metadata.getIndex() == 0) return null;
        var confState = metadata.getConfState();
        var conf =
                new ConfState(
                        confState.getVotersList(),
                        confState.getLearnersList(),
                        confState.getVotersOutgoingList(),
                        confState.getLearnersNextList(),
                        confState.getAutoLeave());
        return new Snapshot(metadata.getIndex(), metadata.getTerm(), conf, data);
    }

    private static SnapshotMetadata readMetadata(CodedInputStream in) throws IOException {
        int length = in.readRawVarint32();
        if (length > MAX_METADATA_BYTES) {
            throw new IllegalArgumentException("snapshot metadata is too large");
        }
        return METADATA_PARSER.parseFrom(in.readRawBytes(length));
    }
}
