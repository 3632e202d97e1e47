package io.quorate.engine.simulator.cluster;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.command.Command;
import io.quorate.spi.storage.LogEntry;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;

/**
 * Checks that a member does not submit a write after its client has given up, whether the write was
 * unsent or lost. It observes only messages and logs: the member must not forward the write any
 * more, and no log may get it in a later term, because a proposal is bound to the term of its
 * submission.
 */
final class CancellationChecker {
    private record Cancellation(NodeIncarnation member, long term, String call) {}

    private final Map<Command, Cancellation> cancellations = new HashMap<>();

    /** Records that the client of a command, which no other call proposes, has given up. */
    void onCancel(NodeIncarnation member, Command command, String call) {
        cancellations.put(command, new Cancellation(member, member.node().cluster().term(), call));
    }

    void onSend(NodeIncarnation sender, Message message) {
        if (message.type() != MessageType.PROP) return;
        for (Entry entry : message.entries()) {
            Cancellation found = entry.type() == EntryType.NORMAL ? find(entry.data()) : null;
            if (found != null && found.member.equals(sender)) {
                throw new InvariantViolationError("cancelled write forwarded: " + found.call);
            }
        }
    }

    void onAppend(LogEntry entry) {
        Cancellation found = entry.type() == EntryType.NORMAL.ordinal() ? find(entry.data()) : null;
        if (found != null && entry.term() > found.term) {
            throw new InvariantViolationError(
                    "cancelled write appended: %s, cancelled in term %d, is entry %d of term %d"
                            .formatted(found.call, found.term, entry.index(), entry.term()));
        }
    }

    private @Nullable Cancellation find(byte[] data) {
        if (cancellations.isEmpty() || data.length == 0) return null;
        try {
            return cancellations.get(CommandCodec.decode(data).command());
        } catch (InvalidProtocolBufferException e) {
            throw new InvariantViolationError("an entry cannot be decoded", e);
        }
    }
}
