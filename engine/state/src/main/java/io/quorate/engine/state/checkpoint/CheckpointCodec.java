package io.quorate.engine.state.checkpoint;

import io.quorate.engine.state.index.IndexCodec;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.RecordCache;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/** Divides the encoding of an index into the blocks of a {@link CheckpointStore}. */
final class CheckpointCodec {
    private CheckpointCodec() {}

    /**
     * Writes and syncs a checkpoint, and returns its checksum.
     *
     * @param currentRoot see {@link IndexCodec#write}
     */
    static int write(Supplier<KeyIndex.Node> currentRoot, CheckpointStore.Writer writer)
            throws IOException {
        var crc = new CRC32C();
        var blocks =
                new OutputStream() {
                    @Override
                    public void write(int value) throws IOException {
                        write(new byte[] {(byte) value});
                    }

                    @Override
                    public void write(byte[] bytes, int offset, int length) throws IOException {
                        crc.update(bytes, offset, length);
                        for (int from = offset, end = offset + length; from < end; ) {
                            int to = Math.min(end, from + CheckpointStore.MAX_BLOCK_BYTES);
                            writer.write(Arrays.copyOfRange(bytes, from, to));
                            from = to;
                        }
                    }
                };
        var out =
                new DataOutputStream(
                        new BufferedOutputStream(blocks, CheckpointStore.MAX_BLOCK_BYTES));
        IndexCodec.write(currentRoot, out);
        out.flush();
        writer.sync();
        return (int) crc.getValue();
    }

    /**
     * Reads a checkpoint. It is verified in a first pass, because a length that is read from the
     * wrong block could exhaust the heap.
     *
     * @param heapCheck runs before each block is decoded
     * @throws IOException if the checkpoint is missing, corrupt or not the one referred to
     */
    static KeyIndex read(
            CheckpointStore store, CheckpointRef ref, RecordCache cache, Runnable heapCheck)
            throws IOException {
        var crc = new CRC32C();
        try (CheckpointStore.Reader reader = store.open(ref.id())) {
            for (byte[] block; (block = reader.read()) != null; ) crc.update(block);
        }
        if ((int) crc.getValue() != ref.checksum()) {
            throw new IOException("it is incomplete, or belongs to another state store");
        }
        try (CheckpointStore.Reader reader = store.open(ref.id())) {
            return IndexCodec.read(new DataInputStream(new BlockInput(reader, heapCheck)), cache);
        }
    }

    private static final class BlockInput extends InputStream {
        private final CheckpointStore.Reader reader;
        private final Runnable heapCheck;
        private InputStream block = InputStream.nullInputStream();

        BlockInput(CheckpointStore.Reader reader, Runnable heapCheck) {
            this.reader = reader;
            this.heapCheck = heapCheck;
        }

        @Override
        public int read() throws IOException {
            return currentBlock().read();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return currentBlock().read(target, offset, length);
        }

        private InputStream currentBlock() throws IOException {
            if (block.available() > 0) return block;
            heapCheck.run();
            byte[] next = reader.read();
            if (next == null) throw new EOFException("it is truncated");
            block = new ByteArrayInputStream(next);
            return block;
        }
    }
}
