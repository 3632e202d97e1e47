package io.quorate.engine.node.codec;

import static java.lang.System.Logger.Level.WARNING;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.spi.storage.StorageException;

/**
 * Decodes committed entries. Thread-safe.
 *
 * <p>A malformed entry is a no-op on every member. Two kinds of entry stop the member instead,
 * because other members may have applied them and skipping them would make this member's state
 * diverge: a well-formed entry of a later release, and any undecodable entry in a cluster with etcd
 * members.
 */
public final class EntryDecoder {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private EntryDecoder() {}

    /**
     * Returns the request in a committed entry of any type.
     *
     * @return a no-op request if the entry is empty, read-only or malformed
     * @throws StorageException.CorruptionException if the member must stop before this entry
     */
    public static CommandCodec.Request decode(Entry entry, StateReader state) {
        if (entry.type() != EntryType.NORMAL) {
            try {
                return new CommandCodec.Request(
                        MembershipChangeCodec.decode(entry), Caller.ANONYMOUS);
            } catch (IllegalArgumentException e) {
                return handleMalformed(entry, state, e);
            }
        }
        // A leader starts its term with an empty entry.
        if (entry.data().length == 0) return CommandCodec.Request.NO_OP;
        try {
            return parse(entry.data(), state);
        } catch (InvalidProtocolBufferException | StorageException.CorruptionException e) {
            return handleMalformed(entry, state, e);
        } catch (IllegalArgumentException e) {
            throw unsupportedEntryError(entry, e);
        }
    }

    /**
     * Parses the data of a normal entry.
     *
     * @throws InvalidProtocolBufferException if the data is malformed
     * @throws StorageException.CorruptionException if a member record in the data is malformed
     * @throws IllegalArgumentException if this release does not know the request
     */
    public static CommandCodec.Request parse(byte[] data, StateReader state)
            throws InvalidProtocolBufferException {
        if (!state.protocol().isEtcdCompatible()) return CommandCodec.decode(data);
        try {
            return CommandCodec.decode(data, true);
        } catch (InvalidProtocolBufferException e) {
            if (!NonUtf8AuthRequests.isNoOp(data, state.auth())) throw e;
            return CommandCodec.Request.NO_OP;
        }
    }

    /**
     * Returns whether an entry was proposed at a higher protocol version than the one at which it
     * is applied. Such an entry must be passed to {@code StateWriter.skipIncompatible}.
     */
    public static boolean isIncompatible(Entry entry, Command command, StateReader state) {
        return CommandCodec.requiredProtocol(entry.data()) > state.protocol().version()
                && !(command instanceof Command.ClusterVersion || RestoreCodec.isRestore(command));
    }

    private static CommandCodec.Request handleMalformed(
            Entry entry, StateReader state, Exception e) {
        if (state.protocol().isEtcdCompatible()) throw unsupportedEntryError(entry, e);
        LOG.log(
                WARNING,
                "skipped a malformed Raft log entry",
                LogFields.of("index", entry.index(), "error", String.valueOf(e.getMessage())));
        return CommandCodec.Request.NO_OP;
    }

    /**
     * Returns the exception that stops the member before an entry that this release cannot apply.
     */
    public static StorageException unsupportedEntryError(Entry entry, Exception cause) {
        return new StorageException.CorruptionException(
                "entry %d of the Raft log is not known to release %s (%s); start the release that wrote it"
                        .formatted(entry.index(), ServerVersion.ETCD, cause.getMessage()),
                cause);
    }
}
