package io.quorate.engine.service.host.connection;

import io.helidon.http.Header;
import io.helidon.http.HeaderValues;
import io.helidon.http.WritableHeaders;

/**
 * Keeps large response fields out of Helidon's HPACK dynamic table. Helidon loops for ever on a
 * field that does not fit into it (ADR 4, D25).
 */
public final class LargeHeaders {
    /** Half of the table, which also counts 32 bytes for each field. */
    private static final int MAX_INDEXED_CHARS = 2048;

    private LargeHeaders() {}

    /** Marks the large fields as changing, so that Helidon does not index them. */
    public static void excludeFromTable(WritableHeaders<?> headers) {
        for (Header header : headers.stream().filter(LargeHeaders::isLarge).toList()) {
            headers.set(
                    HeaderValues.create(
                            header.headerName(),
                            true,
                            header.sensitive(),
                            header.allValues().toArray(String[]::new)));
        }
    }

    private static boolean isLarge(Header header) {
        return header.name().length() + header.values().length() > MAX_INDEXED_CHARS;
    }
}
