package io.quorate.engine.node.codec;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.engine.state.command.Command;

import org.jspecify.annotations.Nullable;

import java.util.List;

/**
 * Encodes the commands of a restore in fields of an {@code InternalRaftRequest} that etcd does not
 * use:
 *
 * <pre>
 * 2003  varint           completes a restore: the revision. Only stored logs have this field
 * 2007  varint           present if a restore begins
 * 2008  repeated varint  completes a restore: the revision, the v2 index and the time
 * </pre>
 *
 * <p>A build that knows only field 2003 stops before an entry with field 2008. It would otherwise
 * leave out the v2 index, and diverge.
 */
final class RestoreCodec {
    private static final int REVISION_FIELD = 2003;
    private static final int BEGIN_FIELD = 2007;
    private static final int COMPLETE_FIELD = 2008;

    /** The fields of a {@link Command.BeginRestore}. */
    static final UnknownFieldSet BEGIN =
            UnknownFieldSet.newBuilder().mergeVarintField(BEGIN_FIELD, 1).build();

    private RestoreCodec() {}

    /** Returns whether a command is part of a restore, and so valid at every protocol version. */
    static boolean isRestore(Command command) {
        return command instanceof Command.BeginRestore
                || command instanceof Command.CompleteRestore;
    }

    static UnknownFieldSet encode(Command.CompleteRestore restore) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        COMPLETE_FIELD,
                        UnknownFieldSet.Field.newBuilder()
                                .addVarint(restore.revision())
                                .addVarint(restore.v2Index())
                                .addVarint(restore.timeMillis())
                                .build())
                .build();
    }

    /** Returns the command in the fields of a request, or null if they have none. */
    static @Nullable Command decode(UnknownFieldSet fields) throws InvalidProtocolBufferException {
        if (fields.hasField(BEGIN_FIELD)) return new Command.BeginRestore();
        if (fields.hasField(COMPLETE_FIELD)) {
            List<Long> values = fields.getField(COMPLETE_FIELD).getVarintList();
            if (values.size() != 3) {
                throw new InvalidProtocolBufferException("the end of a restore is incomplete");
            }
            return new Command.CompleteRestore(values.get(0), values.get(1), values.get(2));
        }
        List<Long> revisions = fields.getField(REVISION_FIELD).getVarintList();
        return revisions.isEmpty() ? null : new Command.CompleteRestore(revisions.getLast(), 0, 0);
    }
}
