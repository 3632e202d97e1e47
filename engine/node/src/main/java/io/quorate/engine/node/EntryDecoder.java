package io.quorate.engine.node;

import static java.lang.System.Logger.Level.WARNING;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.text.LogFields;
import io.quorate.engine.node.members.MembershipChange;
import io.quorate.engine.raft.Entry;
import io.quorate.engine.raft.EntryType;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.StorageException;

/**
 * Decodes committed entries. Thread-safe.
 *
 * <p>A malformed entry is a no-op on every member. Two kinds of entry stop the member instead,
 * because other members may have applied them and skipping them would diverge: a well-formed entry
 * of a later release, and any undecodable entry in a cluster with etcd members.
 */
final class EntryDecoder {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private EntryDecoder() {}

    /**
     * Returns the request in a committed entry of any type.
     *
     * @return a request without effect if the entry is empty, a query or malformed
     * @throws StorageException.Corruption if the member must stop before this entry
     */
    static CommandCodec.Request decode(Entry entry, StateMachine state) {
        if (entry.type() != EntryType.NORMAL) {
            try {
                return new CommandCodec.Request(MembershipChange.decode(entry), Caller.NOBODY);
            } catch (IllegalArgumentException e) {
                return malformed(entry, state, e);
            }
        }
        // A leader starts its term with an empty entry.
        if (entry.data().length == 0) return CommandCodec.Request.WITHOUT_EFFECT;
        try {
            return parse(entry.data(), state);
        } catch (InvalidProtocolBufferException | StorageException.Corruption e) {
            return malformed(entry, state, e);
        } catch (IllegalArgumentException e) {
            throw unknown(entry, e);
        }
    }

    /**
     * Parses the data of a normal entry.
     *
     * @throws InvalidProtocolBufferException if the data is malformed
     * @throws StorageException.Corruption if a member record in the data is malformed
     * @throws IllegalArgumentException if this release does not know the request
     */
    static CommandCodec.Request parse(byte[] data, StateMachine state)
            throws InvalidProtocolBufferException {
        if (!state.rules().amongEtcd()) return CommandCodec.decode(data);
        try {
            return CommandCodec.decode(data, true);
        } catch (InvalidProtocolBufferException e) {
            if (!UnreadableNames.changesNothing(data, state.auth())) throw e;
            return CommandCodec.Request.WITHOUT_EFFECT;
        }
    }

    private static CommandCodec.Request malformed(Entry entry, StateMachine state, Exception e) {
        if (state.rules().amongEtcd()) throw unknown(entry, e);
        LOG.log(
                WARNING,
                "skipped a malformed Raft log entry",
                LogFields.of("index", entry.index(), "error", String.valueOf(e.getMessage())));
        return CommandCodec.Request.WITHOUT_EFFECT;
    }

    /** Returns the failure that stops the member before an entry with an unknown effect. */
    static StorageException unknown(Entry entry, Exception cause) {
        return new StorageException.Corruption(
                "entry %d of the Raft log is not known to release %s (%s); start the release that wrote it"
                        .formatted(entry.index(), Version.ETCD, cause.getMessage()),
                cause);
    }
}
