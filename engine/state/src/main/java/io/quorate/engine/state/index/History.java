package io.quorate.engine.state.index;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Arrays;

/**
 * The older versions of a key that do not fit in its leaf, as {@linkplain VersionCodec blocks} from
 * newest to oldest. A version is found by a binary search over the blocks. Adding versions copies
 * the newest block, and copies the array of the other blocks only when that block is full.
 * Immutable.
 */
final class History {
    static final History EMPTY = new History(new byte[0], new byte[0][], 0);

    static final int MAX_BLOCK_BYTES = 1024;

    /** This object and the header of its array of blocks. */
    private static final int OVERHEAD_BYTES = 48;

    private final byte[] newestBlock;
    private final byte[][] fullBlocks;
    private final long fullBlockBytes;

    private History(byte[] newestBlock, byte[][] fullBlocks, long fullBlockBytes) {
        this.newestBlock = newestBlock;
        this.fullBlocks = fullBlocks;
        this.fullBlockBytes = fullBlockBytes;
    }

    int blockCount() {
        return newestBlock.length == 0 ? 0 : 1 + fullBlocks.length;
    }

    byte[] block(int index) {
        return index == 0 ? newestBlock : fullBlocks[index - 1];
    }

    /** Writes the number of blocks, and the blocks. */
    void writeTo(DataOutput out) throws IOException {
        out.writeInt(blockCount());
        for (int i = 0; i < blockCount(); i++) IndexCodec.writeBytes(out, block(i));
    }

    static History read(DataInput in) throws IOException {
        int count = in.readInt();
        if (count == 0) return EMPTY;
        byte[] newestBlock = IndexCodec.readBytes(in);
        byte[][] blocks = new byte[count - 1][];
        for (int i = 0; i < blocks.length; i++) blocks[i] = IndexCodec.readBytes(in);
        return of(newestBlock, blocks);
    }

    private static History of(byte[] newestBlock, byte[][] fullBlocks) {
        long fullBlockBytes = Arrays.stream(fullBlocks).mapToLong(History::heapBytes).sum();
        return new History(newestBlock, fullBlocks, fullBlockBytes);
    }

    long heapBytes() {
        return blockCount() == 0 ? 0 : OVERHEAD_BYTES + heapBytes(newestBlock) + fullBlockBytes;
    }

    private static long heapBytes(byte[] block) {
        return HeapSize.ofArray(block.length) + Integer.BYTES;
    }

    /** Returns a copy with a block of newer versions added. */
    History withNewer(byte[] versions) {
        if (versions.length + newestBlock.length <= MAX_BLOCK_BYTES) {
            byte[] block = Arrays.copyOf(versions, versions.length + newestBlock.length);
            System.arraycopy(newestBlock, 0, block, versions.length, newestBlock.length);
            return new History(block, fullBlocks, fullBlockBytes);
        }
        byte[][] blocks = new byte[fullBlocks.length + 1][];
        blocks[0] = newestBlock;
        System.arraycopy(fullBlocks, 0, blocks, 1, fullBlocks.length);
        return new History(versions, blocks, fullBlockBytes + heapBytes(newestBlock));
    }

    /** Returns a copy without the versions that precede the given main and sub revision. */
    History withoutBefore(long mainRevision, int subRevision, RevisionMap revisions) {
        int last = lastBlockNotBefore(mainRevision, subRevision, revisions);
        if (last < 0) return EMPTY;
        byte[] block = block(last);
        int end =
                VersionCodec.firstBefore(
                        block, 0, block.length, mainRevision, subRevision, revisions);
        if (last == 0) return new History(Arrays.copyOf(block, end), EMPTY.fullBlocks, 0);
        byte[][] blocks = Arrays.copyOf(fullBlocks, last);
        blocks[last - 1] = Arrays.copyOf(block, end);
        return of(newestBlock, blocks);
    }

    /**
     * Returns the index of the last block whose newest version does not precede the given main and
     * sub revision, or -1 if there is none.
     */
    int lastBlockNotBefore(long mainRevision, int subRevision, RevisionMap revisions) {
        int low = 0;
        int high = blockCount() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (new VersionCodec(block(middle), 0, revisions).isBefore(mainRevision, subRevision)) {
                high = middle - 1;
            } else low = middle + 1;
        }
        return high;
    }
}
