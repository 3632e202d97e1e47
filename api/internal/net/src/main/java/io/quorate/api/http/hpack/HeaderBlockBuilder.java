package io.quorate.api.http.hpack;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Builds an HPACK header block from literal fields that are never added to the dynamic table.
 * Because there is no encoder state, streams can build their blocks on their own threads and send
 * them in any order. The extra bytes are small compared with a message.
 */
public final class HeaderBlockBuilder {
    private static final int STATUS_200_INDEXED = 0x88;
    private static final int STATUS_NAME_INDEX = 8;
    private static final int AUTHORITY_NAME_INDEX = 1;
    private static final int PATH_NAME_INDEX = 4;
    private static final int POST_INDEXED = 0x83;
    private static final int SCHEME_HTTP_INDEXED = 0x86;
    private static final int SCHEME_HTTPS_INDEXED = 0x87;

    private byte[] bytes = new byte[96];
    private int length;

    /** Adds the {@code :status} pseudo-header, which starts a response. */
    public HeaderBlockBuilder addStatus(int status) {
        if (status == 200) {
            putByte(STATUS_200_INDEXED);
        } else {
            putByte(STATUS_NAME_INDEX);
            putString(Integer.toString(status));
        }
        return this;
    }

    /** Adds the pseudo-headers that start a POST request. */
    public HeaderBlockBuilder addPostPseudoHeaders(boolean tls, String authority, String path) {
        putByte(POST_INDEXED);
        putByte(tls ? SCHEME_HTTPS_INDEXED : SCHEME_HTTP_INDEXED);
        putByte(AUTHORITY_NAME_INDEX);
        putString(authority);
        putByte(PATH_NAME_INDEX);
        putString(path);
        return this;
    }

    /** Adds a field. Characters outside ISO 8859-1 are replaced with {@code ?}. */
    public HeaderBlockBuilder add(String name, String value) {
        putByte(0);
        putString(name);
        putString(value);
        return this;
    }

    /** Appends an encoded block. */
    public HeaderBlockBuilder add(byte[] block) {
        ensureCapacity(block.length);
        System.arraycopy(block, 0, bytes, length, block.length);
        length += block.length;
        return this;
    }

    public byte[] build() {
        return Arrays.copyOf(bytes, length);
    }

    private void putString(String text) {
        byte[] encoded = text.getBytes(StandardCharsets.ISO_8859_1);
        int count = encoded.length;
        if (count < 127) {
            putByte(count);
        } else {
            putByte(127);
            int remaining = count - 127;
            while (remaining >= 128) {
                putByte(remaining & 127 | 128);
                remaining >>= 7;
            }
            putByte(remaining);
        }
        add(encoded);
    }

    private void putByte(int b) {
        ensureCapacity(1);
        bytes[length++] = (byte) b;
    }

    private void ensureCapacity(int count) {
        if (length + count > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, length + count));
        }
    }
}
