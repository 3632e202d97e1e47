package io.quorate.engine.backup.format;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.common.Sha256;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.spi.storage.LogEntry;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;

/**
 * Identifies a log up to an index, so that only objects of the same log are combined.
 *
 * <p>Within one cluster, index and term suffice (Raft paper, section 5.3). Two clusters with a
 * common past can have different entries with the same index and term, so a point uses the content
 * of its <em>anchor</em>, which is the last client or member request up to the index. A request has
 * an ID that is unique to the process that proposed it. Other entries can be equal by coincidence,
 * and do not change the data.
 *
 * @param digest a hash of the anchor, or {@link #UNKNOWN} if it had been compacted
 */
public record LogPoint(long index, long digest) {
    /** The digest of a point whose anchor is unknown. It is compatible with every other. */
    public static final long UNKNOWN = 0;

    /** Returns whether an entry is a request, and can therefore be an anchor. */
    public static boolean isAnchor(LogEntry entry) {
        return entry.type() == EntryType.NORMAL.ordinal() && entry.data().length > 0;
    }

    /** Returns the digest of an anchor, which {@link TokenRedaction} does not change. */
    public static long digest(LogEntry anchor) {
        return TokenRedaction.originalDigest(anchor).orElseGet(() -> hash(anchor, anchor.data()));
    }

    /** Returns a hash of an anchor's position, ID and length, which does not reveal its data. */
    public static long fingerprint(LogEntry anchor) {
        ByteBuffer identity = ByteBuffer.allocate(Long.BYTES + Integer.BYTES);
        identity.putLong(requestId(anchor)).putInt(anchor.data().length);
        return hash(anchor, identity.array());
    }

    private static long requestId(LogEntry anchor) {
        try {
            return CommandCodec.requestId(anchor.data());
        } catch (InvalidProtocolBufferException e) {
            return 0;
        }
    }

    /** Hashes the position of an entry and some bytes. Never returns {@link #UNKNOWN}. */
    public static long hash(LogEntry entry, byte[] bytes) {
        MessageDigest sha256 = Sha256.newDigest();
        sha256.update(
                ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(entry.index())
                        .putLong(entry.term())
                        .array());
        return ByteBuffer.wrap(sha256.digest(bytes)).getLong() | 1;
    }

    /** Returns the point after the entries that follow this one. */
    public LogPoint advance(List<LogEntry> entries) {
        for (LogEntry entry : entries.reversed()) {
            if (isAnchor(entry)) return new LogPoint(index + entries.size(), digest(entry));
        }
        return new LogPoint(index + entries.size(), digest);
    }

    /** Returns whether two points can be the same point of the same log. */
    public boolean isCompatibleWith(LogPoint other) {
        return index == other.index
                && (digest == other.digest || digest == UNKNOWN || other.digest == UNKNOWN);
    }
}
