package io.quorate.api.http.server.http2;

import io.helidon.http.DateTime;
import io.quorate.api.http.HeaderFields;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The Date of an answer over HTTP/2, made once a second. */
final class DateHeader {
    private static volatile DateHeader cached = new DateHeader(new byte[0]);

    private final byte[] date;
    private final HeaderFields fields;

    /**
     * @param date with the line end that it has in HTTP/1
     */
    private DateHeader(byte[] date) {
        this.date = date;
        this.fields = HeaderFields.of("Date", new String(date, StandardCharsets.US_ASCII).strip());
    }

    static HeaderFields now() {
        byte[] date = DateTime.http1Bytes();
        DateHeader current = cached;
        if (!Arrays.equals(current.date, date)) {
            current = new DateHeader(date);
            cached = current;
        }
        return current.fields;
    }
}
