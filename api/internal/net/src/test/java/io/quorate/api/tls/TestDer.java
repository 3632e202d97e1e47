package io.quorate.api.tls;

import io.quorate.api.tls.pem.Der;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;

/** Encodes DER values for test certificates, including those that a library would reject. */
public final class TestDer {
    private static final DateTimeFormatter UTC_TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'");
    private static final DateTimeFormatter GENERALIZED_TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'");

    /** RFC 5280 §4.1.2.5: dates in this year or later are encoded as GeneralizedTime. */
    private static final int FIRST_GENERALIZED_TIME_YEAR = 2050;

    private TestDer() {}

    public static byte[] set(byte[]... parts) {
        return Der.tagged(0x31, parts);
    }

    public static byte[] integer(BigInteger value) {
        return Der.tagged(2, value.toByteArray());
    }

    /** Encodes a one-byte BIT STRING with {@code unusedBits} trailing padding bits. */
    public static byte[] bitString(int unusedBits, int value) {
        return Der.tagged(3, new byte[] {(byte) unusedBits, (byte) value});
    }

    public static byte[] booleanTrue() {
        return new byte[] {1, 1, (byte) 0xff};
    }

    public static byte[] utf8String(String text) {
        return Der.tagged(12, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Encodes an object identifier such as {@code 2.5.29.17}. */
    public static byte[] oid(String dottedOid) {
        String[] arcs = dottedOid.split("\\.");
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(40 * Integer.parseInt(arcs[0]) + Integer.parseInt(arcs[1]));
        for (int i = 2; i < arcs.length; i++) writeBase128(Integer.parseInt(arcs[i]), out);
        return Der.tagged(6, out.toByteArray());
    }

    private static void writeBase128(int value, ByteArrayOutputStream out) {
        int shift = 28;
        while (shift > 0 && value >>> shift == 0) shift -= 7;
        for (; shift > 0; shift -= 7) out.write(value >>> shift & 0x7f | 0x80);
        out.write(value & 0x7f);
    }

    public static byte[] time(ZonedDateTime time) {
        ZonedDateTime utc = time.withZoneSameInstant(ZoneOffset.UTC);
        boolean useUtcTime = utc.getYear() < FIRST_GENERALIZED_TIME_YEAR;
        String text = (useUtcTime ? UTC_TIME_FORMAT : GENERALIZED_TIME_FORMAT).format(utc);
        return Der.tagged(useUtcTime ? 0x17 : 0x18, text.getBytes(StandardCharsets.US_ASCII));
    }
}
