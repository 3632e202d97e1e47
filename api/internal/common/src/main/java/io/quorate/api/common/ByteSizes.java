package io.quorate.api.common;

import java.math.BigDecimal;
import java.math.RoundingMode;

/** Formats byte counts as etcd does in logs and tables: {@code 512 B}, {@code 20 kB}. */
public final class ByteSizes {
    private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

    private ByteSizes() {}

    /**
     * Formats a size in SI units (powers of 1000), with one decimal place for values below 10.
     *
     * @param bytes an unsigned byte count
     */
    public static String format(long bytes) {
        int unit = 0;
        double size = bytes >= 0 ? bytes : (bytes >>> 1) * 2.0;
        while (size >= 1000) {
            size /= 1000;
            unit++;
        }
        double rounded = Math.floor(size * 10 + 0.5) / 10;
        int digits = unit > 0 && rounded < 10 ? 1 : 0;
        // Rounds half to even, because Go formats 20.5 without decimals as 20.
        return new BigDecimal(rounded).setScale(digits, RoundingMode.HALF_EVEN).toPlainString()
                + " "
                + UNITS[unit];
    }
}
