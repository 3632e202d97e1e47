package io.quorate.engine.state.index;

import static com.google.protobuf.CodedOutputStream.computeUInt64SizeNoTag;

import java.util.Arrays;

/**
 * Encodes and decodes one version of a key. Fields with their usual value take no space:
 *
 * <pre>
 * byte     four flags, and the low four bits of the main revision's {@linkplain RevisionMap code}
 * varint   the remaining bits of that code
 * varint   the sub revision, unless it is 0
 * varint   the record length, unless this is a tombstone
 * varint   the distance to the create revision, unless this put created the key
 * varint   the version, unless this put created the key
 * varint   the lease ID, unless it is 0
 * </pre>
 *
 * <p>A <em>block</em> is a sequence of encoded versions, from newest to oldest. An instance holds
 * the fields of one decoded version, and is not thread-safe.
 */
final class VersionCodec {
    private static final int TOMBSTONE = 0x80;
    private static final int HAS_SUB_REVISION = 0x40;
    private static final int UPDATE = 0x20;
    private static final int HAS_LEASE = 0x10;
    private static final int LOW_BITS = 4;
    private static final int LOW_MASK = (1 << LOW_BITS) - 1;
    private static final int MAX_BYTES = 52;

    private final byte[] bytes;

    /** The offset that follows the version. */
    int end;

    final boolean tombstone;
    final long mainRevision;
    final int subRevision;
    final int recordBytes;
    final long createRevision;
    final long version;
    final long lease;

    /** Decodes the version at an offset. */
    VersionCodec(byte[] bytes, int offset, RevisionMap revisions) {
        this.bytes = bytes;
        int flags = bytes[offset];
        end = offset + 1;
        tombstone = (flags & TOMBSTONE) != 0;
        long code = readVarint() << LOW_BITS | (flags & LOW_MASK);
        mainRevision = revisions.revision(code);
        subRevision = (flags & HAS_SUB_REVISION) != 0 ? (int) readVarint() : 0;
        recordBytes = tombstone ? 0 : (int) readVarint();
        if ((flags & UPDATE) != 0) {
            long distance = readVarint();
            createRevision =
                    code >= 0 && distance <= code
                            ? revisions.revision(code - distance)
                            : mainRevision - (distance - code);
            version = readVarint();
        } else {
            createRevision = tombstone ? 0 : mainRevision;
            version = tombstone ? 0 : 1;
        }
        lease = (flags & HAS_LEASE) != 0 ? readVarint() : 0;
    }

    // Compaction and ChangeSearch scan whole pages, so these three do not allocate.

    static boolean isTombstone(byte[] bytes, int offset) {
        return (bytes[offset] & TOMBSTONE) != 0;
    }

    static long mainRevision(byte[] bytes, int offset, RevisionMap revisions) {
        long code = bytes[offset] & LOW_MASK;
        for (int at = offset + 1, shift = LOW_BITS; ; at++, shift += 7) {
            code |= (bytes[at] & 0x7fL) << shift;
            if (bytes[at] >= 0) return revisions.revision(code);
        }
    }

    /** Returns the offset that follows the version at an offset. */
    static int end(byte[] bytes, int offset) {
        int flags = bytes[offset];
        int varints = 1 + Integer.bitCount(flags & (HAS_SUB_REVISION | HAS_LEASE));
        if ((flags & TOMBSTONE) == 0) varints += (flags & UPDATE) == 0 ? 1 : 3;
        int at = offset + 1;
        while (varints > 0) if (bytes[at++] >= 0) varints--;
        return at;
    }

    static byte[] encode(IndexEntry entry, RevisionMap revisions) {
        byte[] bytes = new byte[MAX_BYTES];
        long code = revisions.code(entry.mainRevision);
        int flags = (int) code & LOW_MASK;
        int end = writeVarint(bytes, 1, code >>> LOW_BITS);
        if (entry.subRevision() != 0) {
            flags |= HAS_SUB_REVISION;
            end = writeVarint(bytes, end, Integer.toUnsignedLong(entry.subRevision()));
        }
        if (entry.tombstone()) flags |= TOMBSTONE;
        else {
            end = writeVarint(bytes, end, entry.recordBytes());
            if (entry.createRevision() != entry.mainRevision || entry.version() != 1) {
                flags |= UPDATE;
                end = writeVarint(bytes, end, distance(entry, code, revisions));
                end = writeVarint(bytes, end, entry.version());
            }
            if (entry.lease() != 0) {
                flags |= HAS_LEASE;
                end = writeVarint(bytes, end, entry.lease());
            }
        }
        bytes[0] = (byte) flags;
        return Arrays.copyOf(bytes, end);
    }

    /**
     * Returns the difference between the codes of the main and the create revision. If either is in
     * a gap, returns the difference between the revisions, plus the code to tell the two apart.
     */
    private static long distance(IndexEntry entry, long code, RevisionMap revisions) {
        long createCode = revisions.code(entry.createRevision());
        return code >= 0 && createCode >= 0
                ? code - createCode
                : entry.mainRevision - entry.createRevision() + code;
    }

    /** Returns the most that a tombstone takes if its revisions do not exceed the given ones. */
    static int tombstoneBytes(long mainRevision, int subRevision) {
        return 1
                + computeUInt64SizeNoTag(mainRevision >>> LOW_BITS)
                + computeUInt64SizeNoTag(subRevision);
    }

    /**
     * Returns the offset of the first version in the block [from, to) that precedes the given main
     * and sub revision, or {@code to} if there is none.
     */
    static int firstBefore(
            byte[] bytes,
            int from,
            int to,
            long mainRevision,
            int subRevision,
            RevisionMap revisions) {
        int offset = from;
        while (offset < to) {
            VersionCodec version = new VersionCodec(bytes, offset, revisions);
            if (version.isBefore(mainRevision, subRevision)) break;
            offset = version.end;
        }
        return offset;
    }

    boolean isBefore(long otherMainRevision, int otherSubRevision) {
        return mainRevision < otherMainRevision
                || (mainRevision == otherMainRevision && subRevision < otherSubRevision);
    }

    private long readVarint() {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = bytes[end++];
            value |= (next & 0x7fL) << shift;
            if (next >= 0) return value;
        }
    }

    private static int writeVarint(byte[] bytes, int offset, long value) {
        for (; value >>> 7 != 0; value >>>= 7) bytes[offset++] = (byte) (value | 0x80);
        bytes[offset] = (byte) value;
        return offset + 1;
    }
}
