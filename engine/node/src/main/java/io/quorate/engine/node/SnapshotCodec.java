package io.quorate.engine.node;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;

import io.quorate.engine.raft.ConfState;
import io.quorate.engine.raft.Snapshot;

import java.io.IOException;
import java.util.List;

/** What a message says of a snapshot, as etcd's {@code raftpb.Snapshot}. */
final class SnapshotCodec {
    // Fields of a snapshot.
    private static final int DATA = 1;
    private static final int METADATA = 2;

    // Fields of its metadata.
    private static final int CONF = 1;
    private static final int INDEX = 2;
    private static final int TERM = 3;

    // Fields of the membership; its lists are not packed.
    private static final int VOTERS = 1;
    private static final int LEARNERS = 2;
    private static final int VOTERS_OUTGOING = 3;
    private static final int LEARNERS_NEXT = 4;
    private static final int AUTO_LEAVE = 5;

    private SnapshotCodec() {}

    static byte[] encode(Snapshot snapshot) {
        ConfState conf = snapshot.conf();
        var members =
                UnknownFieldSet.newBuilder()
                        .addField(VOTERS, field(conf.voters()))
                        .addField(LEARNERS, field(conf.learners()))
                        .addField(VOTERS_OUTGOING, field(conf.votersOutgoing()))
                        .addField(LEARNERS_NEXT, field(conf.learnersNext()))
                        .mergeVarintField(AUTO_LEAVE, conf.autoLeave() ? 1 : 0);
        var metadata =
                UnknownFieldSet.newBuilder()
                        .mergeLengthDelimitedField(CONF, members.build().toByteString())
                        .addField(INDEX, field(List.of(snapshot.index())))
                        .addField(TERM, field(List.of(snapshot.term())));
        return UnknownFieldSet.newBuilder()
                .mergeLengthDelimitedField(DATA, ByteString.copyFrom(snapshot.data()))
                .mergeLengthDelimitedField(METADATA, metadata.build().toByteString())
                .build()
                .toByteArray();
    }

    /** Null for the empty snapshot that etcd 3.5 puts into each of its messages. */
    static Snapshot decode(byte[] bytes) throws IOException {
        var snapshot = UnknownFieldSet.parseFrom(bytes);
        var metadata = UnknownFieldSet.parseFrom(bytes(snapshot, METADATA));
        if (number(metadata, INDEX) == 0) return null;
        var members = UnknownFieldSet.parseFrom(bytes(metadata, CONF));
        var conf =
                new ConfState(
                        members.getField(VOTERS).getVarintList(),
                        members.getField(LEARNERS).getVarintList(),
                        members.getField(VOTERS_OUTGOING).getVarintList(),
                        members.getField(LEARNERS_NEXT).getVarintList(),
                        number(members, AUTO_LEAVE) != 0);
        return new Snapshot(
                number(metadata, INDEX),
                number(metadata, TERM),
                conf,
                bytes(snapshot, DATA).toByteArray());
    }

    private static Field field(List<Long> numbers) {
        Field.Builder field = Field.newBuilder();
        numbers.forEach(field::addVarint);
        return field.build();
    }

    private static long number(UnknownFieldSet fields, int field) {
        List<Long> values = fields.getField(field).getVarintList();
        return values.isEmpty() ? 0 : values.getLast();
    }

    private static ByteString bytes(UnknownFieldSet fields, int field) {
        List<ByteString> values = fields.getField(field).getLengthDelimitedList();
        return values.isEmpty() ? ByteString.EMPTY : values.getLast();
    }
}
