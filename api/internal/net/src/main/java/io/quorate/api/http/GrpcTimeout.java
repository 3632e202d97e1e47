package io.quorate.api.http;

import java.util.OptionalLong;

/** Formats and parses the {@code grpc-timeout} header, which gRPC and the JSON gateway share. */
public final class GrpcTimeout {
    private GrpcTimeout() {}

    /**
     * Formats a {@code grpc-timeout} value of at least 1 ns, in the finest unit that fits in eight
     * digits.
     */
    public static String format(long nanos) {
        long amount = Math.max(1, nanos);
        String unitSuffixes = "numSMH";
        long[] factors = {1_000, 1_000, 1_000, 60, 60};
        int unitIndex = 0;
        while (amount > 99_999_999L && unitIndex < factors.length) {
            amount = Math.ceilDiv(amount, factors[unitIndex++]);
        }
        return Long.toString(amount) + unitSuffixes.charAt(unitIndex);
    }

    /**
     * Parses a {@code grpc-timeout} value.
     *
     * @return the timeout in nanoseconds, or empty if the value is empty
     * @throws IllegalArgumentException unless the value consists of 1 to 8 digits and a unit
     */
    public static OptionalLong parse(String value) {
        if (value.isEmpty()) {
            return OptionalLong.empty();
        }
        int digitCount = value.length() - 1;
        long amount = 0;
        for (int i = 0; i < digitCount; i++) {
            int digit = value.charAt(i) - '0';
            if (digit < 0 || digit > 9) {
                throw malformed(value);
            }
            amount = amount * 10 + digit;
        }
        if (digitCount < 1 || digitCount > 8) {
            throw malformed(value);
        }
        long nanosPerUnit =
                switch (value.charAt(digitCount)) {
                    case 'H' -> 3_600_000_000_000L;
                    case 'M' -> 60_000_000_000L;
                    case 'S' -> 1_000_000_000L;
                    case 'm' -> 1_000_000L;
                    case 'u' -> 1_000L;
                    case 'n' -> 1L;
                    default -> throw malformed(value);
                };
        // 99999999 hours overflow a long, so saturate at about 292 years.
        return OptionalLong.of(
                amount > Long.MAX_VALUE / nanosPerUnit ? Long.MAX_VALUE : amount * nanosPerUnit);
    }

    private static IllegalArgumentException malformed(String value) {
        return new IllegalArgumentException(
                "malformed grpc-timeout: " + value.substring(0, Math.min(value.length(), 64)));
    }
}
