package io.quorate.api.http.server.http2;

import io.helidon.http.DateTime;
import io.quorate.api.http.HeaderFields;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The {@code Date} header of HTTP/2 responses, cached for the current second. Thread-safe. */
final class DateHeader {
    private static volatile DateHeader cachedHeader = new DateHeader(new byte[0]);

    private final byte[] date;
    private final HeaderFields fields;

    /**
     * Creates the header.
     *
     * @param date the value in Helidon's HTTP/1 encoding, with a trailing CRLF
     */
    private DateHeader(byte[] date) {
        this.date = date;
        this.fields = HeaderFields.of("Date", new String(date, StandardCharsets.US_ASCII).strip());
    }

    static HeaderFields now() {
        byte[] date = DateTime.http1Bytes();
        DateHeader header = cachedHeader;
        if (!Arrays.equals(header.date, date)) {
            header = new DateHeader(date);
            cachedHeader = header;
        }
        return header.fields;
    }
}
