package io.quorate.engine.backup.capture;

import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.StorageException;

/** Stands in for encryption: inverts all bits and appends a tag that depends on the name. */
public final class MaskingDecorator implements BackupDecorator {
    @Override
    public byte[] encode(String name, byte[] content) {
        byte[] encoded = invert(content, content.length + 1);
        encoded[content.length] = (byte) name.hashCode();
        return encoded;
    }

    @Override
    public byte[] decode(String name, byte[] encoded) {
        if (encoded[encoded.length - 1] != (byte) name.hashCode()) {
            throw new StorageException.CorruptionException("wrong tag", null);
        }
        return invert(encoded, encoded.length - 1);
    }

    private static byte[] invert(byte[] bytes, int length) {
        byte[] result = new byte[length];
        for (int i = 0; i < Math.min(length, bytes.length); i++) result[i] = (byte) ~bytes[i];
        return result;
    }
}
