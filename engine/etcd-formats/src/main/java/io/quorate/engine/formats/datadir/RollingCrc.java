package io.quorate.engine.formats.datadir;

import java.util.zip.CRC32C;

/** The rolling CRC-32C of etcd's WAL, which each file continues from the previous one. */
final class RollingCrc {
    private static final int POLYNOMIAL = 0x82F6_3B78;

    private final CRC32C crc = new CRC32C();

    void update(byte[] data) {
        crc.update(data);
    }

    /**
     * Sets the checksum. {@link CRC32C} has no initial value, so this runs the register backwards
     * to find the four bytes that have the given checksum.
     */
    void continueFrom(int previousSum) {
        int register = ~previousSum;
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            register = register < 0 ? (register ^ POLYNOMIAL) << 1 | 1 : register << 1;
        }
        crc.reset();
        for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
            crc.update(~register >>> shift);
        }
    }

    int sum() {
        return (int) crc.getValue();
    }
}
