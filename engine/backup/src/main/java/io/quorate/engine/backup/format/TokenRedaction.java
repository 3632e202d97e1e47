package io.quorate.engine.backup.format;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.spi.storage.LogEntry;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * Removes the secret of a simple token from a login entry. Thread-safe.
 *
 * <p>Its 16 letters are replaced with {@code ####} and the {@linkplain LogPoint#digest digest} of
 * the original entry in base64. The entry thus keeps its length, its effect on the state and its
 * link to the next object, also in a history that mixes formats 1 and 2. Deriving the token from
 * the digest means searching its 91 random bits.
 */
public final class TokenRedaction {
    private static final int SECRET_BYTES = 16;
    private static final String MARKER = "####";
    private static final Pattern REPLACEMENT = Pattern.compile(MARKER + "[A-Za-z0-9+/]{11}=");

    private TokenRedaction() {}

    /** Returns a redacted copy of a login entry, and any other entry itself. Idempotent. */
    public static LogEntry redact(LogEntry entry) {
        OptionalInt offset = findSecret(entry);
        if (offset.isEmpty()) return entry;
        byte[] digest = ByteBuffer.allocate(Long.BYTES).putLong(LogPoint.digest(entry)).array();
        String replacement = MARKER + Base64.getEncoder().encodeToString(digest);
        byte[] data = entry.data().clone();
        ByteBuffer.wrap(data).put(offset.getAsInt(), replacement.getBytes(US_ASCII));
        return new LogEntry(entry.index(), entry.term(), entry.type(), data);
    }

    /** Returns the digest that an entry had before it was redacted; empty if it was not. */
    static OptionalLong originalDigest(LogEntry entry) {
        OptionalInt offset = findSecret(entry);
        if (offset.isEmpty()) return OptionalLong.empty();
        String text = new String(entry.data(), offset.getAsInt(), SECRET_BYTES, US_ASCII);
        if (!REPLACEMENT.matcher(text).matches()) return OptionalLong.empty();
        byte[] digest = Base64.getDecoder().decode(text.substring(MARKER.length()));
        return OptionalLong.of(ByteBuffer.wrap(digest).getLong());
    }

    private static OptionalInt findSecret(LogEntry entry) {
        return LogPoint.isAnchor(entry)
                ? CommandCodec.findTokenPrefix(entry.data(), SECRET_BYTES)
                : OptionalInt.empty();
    }
}
