package io.quorate.engine.calls;

import io.quorate.api.text.Bytes;
import io.quorate.api.text.GoText;
import io.quorate.spi.audit.AuditRecord.Target;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Gathers what a call is about, and not too much of it. For one thread. */
public final class Targets {
    private static final int TARGETS_MAX = 32;
    private static final int KEY_BYTES_MAX = 256;

    private final List<Target> targets = new ArrayList<>(1);
    private int further;

    /** A key. */
    public Targets key(byte[] key) {
        return keys(key, new byte[0]);
    }

    /**
     * A range of keys.
     *
     * @param end the first key behind it; empty for the single key
     */
    public Targets keys(byte[] key, byte[] end) {
        if (isFull()) return this;
        targets.add(new Target("key", text(key), text(end)));
        return this;
    }

    /** Anything else: a user, a role. */
    public Targets add(String kind, String name) {
        if (isFull()) return this;
        targets.add(new Target(kind, cut(name)));
        return this;
    }

    /** A text that a client has chosen, no longer than a key may be here. */
    public static String cut(String text) {
        if (text.codePointCount(0, text.length()) <= KEY_BYTES_MAX) return text;
        return text.substring(0, text.offsetByCodePoints(0, KEY_BYTES_MAX)) + "...";
    }

    private boolean isFull() {
        if (targets.size() < TARGETS_MAX) return false;
        further++;
        return true;
    }

    private static String text(byte[] key) {
        if (key.length == 0) return "";
        boolean cut = key.length > KEY_BYTES_MAX;
        String bytes = Bytes.of(cut ? Arrays.copyOf(key, KEY_BYTES_MAX) : key);
        String quoted = GoText.quote(bytes);
        return Bytes.toText(quoted.substring(1, quoted.length() - 1)) + (cut ? "..." : "");
    }

    /** What was added, as far as there was room. */
    public List<Target> list() {
        return targets;
    }

    /** How many there was no room for. */
    public int further() {
        return further;
    }
}
