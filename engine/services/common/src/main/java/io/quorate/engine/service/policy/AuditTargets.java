package io.quorate.engine.service.policy;

import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.GoFormat;
import io.quorate.spi.audit.AuditRecord.Target;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Gathers what a call is about, and not too much of it. For one thread. */
public final class AuditTargets {
    private static final int MAX_TARGETS = 32;
    private static final int MAX_KEY_BYTES = 256;

    private final List<Target> targets = new ArrayList<>(1);
    private int omitted;

    /** A key. */
    public AuditTargets key(byte[] key) {
        return keys(key, new byte[0]);
    }

    /**
     * A range of keys.
     *
     * @param end the first key behind it; empty for the single key
     */
    public AuditTargets keys(byte[] key, byte[] end) {
        if (omitIfFull()) return this;
        targets.add(new Target("key", escape(key), escape(end)));
        return this;
    }

    /** Anything else: a user, a role. */
    public AuditTargets add(String kind, String name) {
        if (omitIfFull()) return this;
        targets.add(new Target(kind, truncate(name)));
        return this;
    }

    /** A text that a client has chosen, no longer than a key may be here. */
    public static String truncate(String text) {
        if (text.codePointCount(0, text.length()) <= MAX_KEY_BYTES) return text;
        return text.substring(0, text.offsetByCodePoints(0, MAX_KEY_BYTES)) + "...";
    }

    private boolean omitIfFull() {
        if (targets.size() < MAX_TARGETS) return false;
        omitted++;
        return true;
    }

    private static String escape(byte[] key) {
        if (key.length == 0) return "";
        boolean truncated = key.length > MAX_KEY_BYTES;
        String bytes = ByteStrings.of(truncated ? Arrays.copyOf(key, MAX_KEY_BYTES) : key);
        String quoted = GoFormat.quote(bytes);
        return ByteStrings.decodeUtf8(quoted.substring(1, quoted.length() - 1))
                + (truncated ? "..." : "");
    }

    /** What was added, as far as there was room. */
    public List<Target> list() {
        return targets;
    }

    /** How many there was no room for. */
    public int omitted() {
        return omitted;
    }
}
