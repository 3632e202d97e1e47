package io.quorate.engine.state.index;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Arrays;

/**
 * Maps the revisions of one index to small <em>codes</em>, by leaving out the long gaps between
 * them. A restore makes such a gap, after which a revision would take three more bytes in each
 * version. Without a gap, the code is the revision.
 *
 * <p>The code of a revision never changes. The apply thread calls {@link #advanceTo}, and any
 * thread may call the other methods.
 */
final class RevisionMap {
    /** A shorter gap makes a code at most one byte longer. */
    private static final long MIN_GAP = 1 << 24;

    /** Bounds the time of a lookup. Further gaps only make the codes longer. */
    private static final int MAX_GAPS = 64;

    /**
     * A range of revisions that have no small code.
     *
     * @param start the first revision of the gap
     * @param end the first revision after the gap
     * @param offset the total length of this gap and the earlier ones
     */
    private record Gap(long start, long end, long offset) {}

    /** In ascending order. */
    private volatile Gap[] gaps = {};

    private long highestRevision;

    /** Prepares for a version with a revision. Starts a gap if that is far above all others. */
    void advanceTo(long revision) {
        if (revision - highestRevision > MIN_GAP && gaps.length < MAX_GAPS) {
            addGap(highestRevision + 1, revision);
        }
        include(revision);
    }

    /** Records that the index has a revision, which keeps a later gap above it. */
    void include(long revision) {
        highestRevision = Math.max(highestRevision, revision);
    }

    private void addGap(long start, long end) {
        Gap[] next = Arrays.copyOf(gaps, gaps.length + 1);
        long previousOffset = gaps.length == 0 ? 0 : gaps[gaps.length - 1].offset;
        next[next.length - 1] = new Gap(start, end, previousOffset + end - start);
        gaps = next;
        include(end);
    }

    /** Returns the code of a revision that is not negative. The code is negative within a gap. */
    long code(long revision) {
        Gap[] all = gaps;
        for (int i = all.length - 1; i >= 0; i--) {
            if (revision >= all[i].end) return revision - all[i].offset;
            if (revision >= all[i].start) return ~revision;
        }
        return revision;
    }

    /** Reverses {@link #code}. */
    long revision(long code) {
        Gap[] all = gaps;
        for (int i = all.length - 1; i >= 0; i--) {
            if (code >= all[i].end - all[i].offset) return code + all[i].offset;
        }
        return code < 0 ? ~code : code;
    }

    /**
     * Writes the gaps that have not been written yet.
     *
     * @param written the result of the previous call, or 0
     * @return the number of all gaps
     */
    int writeTo(DataOutput out, int written) throws IOException {
        Gap[] all = gaps;
        out.writeByte(all.length - written);
        for (int i = written; i < all.length; i++) {
            out.writeLong(all[i].start);
            out.writeLong(all[i].end);
        }
        return all.length;
    }

    /** Adds the gaps that one call of {@link #writeTo} wrote. */
    void readFrom(DataInput in) throws IOException {
        for (int count = in.readUnsignedByte(); count > 0; count--) {
            addGap(in.readLong(), in.readLong());
        }
    }
}
