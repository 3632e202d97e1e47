package io.quorate.engine.node.codec;

import com.google.protobuf.UnsafeByteOperations;

import io.quorate.api.proto.raft.SnapshotMetadata;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Snapshot;

import org.jspecify.annotations.Nullable;

import java.io.IOException;

/** Encodes the snapshot field of a Raft message as etcd's {@code raftpb.Snapshot}. */
final class SnapshotMetadataCodec {
    private SnapshotMetadataCodec() {}

    static byte[] encode(Snapshot snapshot) {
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
                .build()
                .toByteArray();
    }

    /**
     * Decodes a snapshot. Returns null for the empty snapshot that etcd 3.5 includes in every
     * message.
     */
    static @Nullable Snapshot decode(byte[] bytes) throws IOException {
        var snapshot = io.quorate.api.proto.raft.Snapshot.parseFrom(bytes);
        SnapshotMetadata metadata = snapshot.getMetadata();
        if (metadata.getIndex() == 0) return null;
        var confState = metadata.getConfState();
        var conf =
                new ConfState(
                        confState.getVotersList(),
                        confState.getLearnersList(),
                        confState.getVotersOutgoingList(),
                        confState.getLearnersNextList(),
                        confState.getAutoLeave());
        return new Snapshot(
                metadata.getIndex(), metadata.getTerm(), conf, snapshot.getData().toByteArray());
    }
}
