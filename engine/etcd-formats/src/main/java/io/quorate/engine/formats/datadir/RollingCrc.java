package io.quorate.engine.formats.datadir;

/**
 * The rolling CRC-32C of etcd's WAL, which each file continues from the previous one. {@code
 * java.util.zip.CRC32C} cannot be used, because it cannot start from a given value.
 */
final class RollingCrc {
    private static final int POLYNOMIAL = 0x82F6_3B78;
    private static final int[] TABLE = buildTable();

    private int sum;

    private static int[] buildTable() {
        int[] table = new int[256];
        for (int i = 0; i < table.length; i++) {
            int value = i;
            for (int bit = 0; bit < 8; bit++) {
                value = value >>> 1 ^ (value & 1) * POLYNOMIAL;
            }
            table[i] = value;
        }
        return table;
    }

    void update(byte[] data) {
        int value = ~sum;
        for (byte b : data) {
            value = value >>> 8 ^ TABLE[(value ^ b) & 0xff];
        }
        sum = ~value;
    }

    void continueFrom(int previousSum) {
        sum = previousSum;
    }

    int sum() {
        return sum;
    }
}
