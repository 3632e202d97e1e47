package io.quorate.api.http.hpack;

import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;

/**
 * The HPACK indexing table: the 61 static entries (RFC 7541, appendix A), followed by the dynamic
 * entries, newest first. The oldest entries are evicted to stay within the size limit. Confined to
 * the reader thread.
 */
final class HpackHeaderTable {
    private static final int ENTRY_OVERHEAD = 32;

    /** Alternating names and values for the indexes 1 to 61. */
    private static final String[] STATIC_TABLE = {
        ":authority",
        "",
        ":method",
        "GET",
        ":method",
        "POST",
        ":path",
        "/",
        ":path",
        "/index.html",
        ":scheme",
        "http",
        ":scheme",
        "https",
        ":status",
        "200",
        ":status",
        "204",
        ":status",
        "206",
        ":status",
        "304",
        ":status",
        "400",
        ":status",
        "404",
        ":status",
        "500",
        "accept-charset",
        "",
        "accept-encoding",
        "gzip, deflate",
        "accept-language",
        "",
        "accept-ranges",
        "",
        "accept",
        "",
        "access-control-allow-origin",
        "",
        "age",
        "",
        "allow",
        "",
        "authorization",
        "",
        "cache-control",
        "",
        "content-disposition",
        "",
        "content-encoding",
        "",
        "content-language",
        "",
        "content-length",
        "",
        "content-location",
        "",
        "content-range",
        "",
        "content-type",
        "",
        "cookie",
        "",
        "date",
        "",
        "etag",
        "",
        "expect",
        "",
        "expires",
        "",
        "from",
        "",
        "host",
        "",
        "if-match",
        "",
        "if-modified-since",
        "",
        "if-none-match",
        "",
        "if-range",
        "",
        "if-unmodified-since",
        "",
        "last-modified",
        "",
        "link",
        "",
        "location",
        "",
        "max-forwards",
        "",
        "proxy-authenticate",
        "",
        "proxy-authorization",
        "",
        "range",
        "",
        "referer",
        "",
        "refresh",
        "",
        "retry-after",
        "",
        "server",
        "",
        "set-cookie",
        "",
        "strict-transport-security",
        "",
        "transfer-encoding",
        "",
        "user-agent",
        "",
        "vary",
        "",
        "via",
        "",
        "www-authenticate",
        ""
    };

    private static final int STATIC_ENTRIES = STATIC_TABLE.length / 2;

    private final int advertisedMaxBytes;
    private int maxBytes;
    private int sizeBytes;

    /**
     * A ring buffer of name-value pairs. {@link #newestSlot} is the slot of the most recent entry.
     */
    private String[] ring = new String[32];

    private int newestSlot;
    private int entryCount;

    /**
     * Creates an empty table.
     *
     * @param maxBytes the advertised SETTINGS_HEADER_TABLE_SIZE; each entry counts as its name and
     *     value plus 32 bytes
     */
    HpackHeaderTable(int maxBytes) {
        this.advertisedMaxBytes = maxBytes;
        this.maxBytes = maxBytes;
    }

    String name(long index) throws Http2ConnectionException {
        return lookUp(index, 0);
    }

    String value(long index) throws Http2ConnectionException {
        return lookUp(index, 1);
    }

    private String lookUp(long index, int offsetInEntry) throws Http2ConnectionException {
        if (index < 1 || index > STATIC_ENTRIES + entryCount) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.COMPRESSION_ERROR, "no header table entry " + index);
        }
        if (index <= STATIC_ENTRIES) {
            return STATIC_TABLE[2 * ((int) index - 1) + offsetInEntry];
        }
        int slots = ring.length / 2;
        int slot = Math.floorMod(newestSlot - ((int) index - STATIC_ENTRIES - 1), slots);
        return ring[2 * slot + offsetInEntry];
    }

    /**
     * Adds an entry, and returns whether it fits. An entry larger than the table empties it (RFC
     * 7541 §4.4).
     */
    boolean add(String name, String value) {
        int size = name.length() + value.length() + ENTRY_OVERHEAD;
        evictTo(maxBytes - size);
        if (size > maxBytes) {
            return false;
        }
        int slots = ring.length / 2;
        if (entryCount == slots) {
            ring = copyToLargerRing();
            newestSlot = entryCount - 1;
            slots *= 2;
        }
        newestSlot = (newestSlot + 1) % slots;
        ring[2 * newestSlot] = name;
        ring[2 * newestSlot + 1] = value;
        entryCount++;
        sizeBytes += size;
        return true;
    }

    /** Applies a dynamic table size update (RFC 7541 §6.3). */
    void resize(long newMaxBytes) throws Http2ConnectionException {
        if (newMaxBytes > advertisedMaxBytes) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.COMPRESSION_ERROR,
                    "header table size "
                            + newMaxBytes
                            + " exceeds the limit of "
                            + advertisedMaxBytes);
        }
        maxBytes = (int) newMaxBytes;
        evictTo(maxBytes);
    }

    int sizeBytes() {
        return sizeBytes;
    }

    void evictTo(int targetBytes) {
        int slots = ring.length / 2;
        while (entryCount > 0 && sizeBytes > targetBytes) {
            int oldestSlot = Math.floorMod(newestSlot - (entryCount - 1), slots);
            sizeBytes -=
                    ring[2 * oldestSlot].length()
                            + ring[2 * oldestSlot + 1].length()
                            + ENTRY_OVERHEAD;
            ring[2 * oldestSlot] = null;
            ring[2 * oldestSlot + 1] = null;
            entryCount--;
        }
    }

    private String[] copyToLargerRing() {
        String[] newRing = new String[ring.length * 2];
        int slots = ring.length / 2;
        for (int i = 0; i < entryCount; i++) {
            int slot = Math.floorMod(newestSlot - (entryCount - 1) + i, slots);
            newRing[2 * i] = ring[2 * slot];
            newRing[2 * i + 1] = ring[2 * slot + 1];
        }
        return newRing;
    }
}
