package com.example.storage;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.WriteBatch.Clear;
import io.quorate.spi.storage.WriteBatch.Delete;
import io.quorate.spi.storage.WriteBatch.Op;
import io.quorate.spi.storage.WriteBatch.Put;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A list of operations and the log position that they lead to; the content of one journal file. It
 * is encoded as a CRC32C of the remaining bytes, the index, the term, and then each operation's
 * kind, keyspace ID and length-prefixed arrays.
 */
record ChangeSet(LogPosition applied, List<Op> ops) {
    private static final int PUT = 0;
    private static final int DELETE = 1;
    private static final int CLEAR = 2;

    ByteBuffer encode() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeInt(0);
        out.writeLong(applied.index());
        out.writeLong(applied.term());
        for (Op op : ops) {
            switch (op) {
                case Put(var keyspace, var key, var value) -> write(out, PUT, keyspace, key, value);
                case Delete(var keyspace, var key) -> write(out, DELETE, keyspace, key);
                case Clear(var keyspace) -> write(out, CLEAR, keyspace);
            }
        }
        ByteBuffer encoded = ByteBuffer.wrap(bytes.toByteArray());
        return encoded.putInt(0, checksum(encoded));
    }

    private static void write(DataOutputStream out, int kind, Keyspace keyspace, byte[]... arrays)
            throws IOException {
        out.write(kind);
        out.write(keyspace.id());
        for (byte[] array : arrays) {
            out.writeInt(array.length);
            out.write(array);
        }
    }

    /** Decodes a file, or returns empty if its checksum does not match. */
    static Optional<ChangeSet> decode(ByteBuffer in) {
        if (in.limit() <= Integer.BYTES || in.getInt() != checksum(in)) return Optional.empty();
        LogPosition applied = new LogPosition(in.getLong(), in.getLong());
        List<Op> ops = new ArrayList<>();
        while (in.hasRemaining()) {
            int kind = in.get();
            Keyspace keyspace = new Keyspace(Byte.toUnsignedInt(in.get()), "");
            switch (kind) {
                case PUT -> ops.add(new Put(keyspace, readArray(in), readArray(in)));
                case DELETE -> ops.add(new Delete(keyspace, readArray(in)));
                default -> ops.add(new Clear(keyspace));
            }
        }
        return Optional.of(new ChangeSet(applied, ops));
    }

    private static byte[] readArray(ByteBuffer in) {
        byte[] array = new byte[in.getInt()];
        in.get(array);
        return array;
    }

    private static int checksum(ByteBuffer file) {
        CRC32C crc = new CRC32C();
        crc.update(file.array(), Integer.BYTES, file.limit() - Integer.BYTES);
        return (int) crc.getValue();
    }
}
