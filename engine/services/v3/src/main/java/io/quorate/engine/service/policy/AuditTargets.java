package io.quorate.engine.service.policy;

import com.google.protobuf.ByteString;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.Latin1Strings;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.spi.audit.AuditRecord.Target;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Collects the keys, users and other objects that a request refers to, for its audit record. Keeps
 * at most 32 targets and truncates long ones. Not thread-safe.
 */
public final class AuditTargets {
    private static final int MAX_TARGETS = 32;
    private static final int MAX_KEY_BYTES = 256;

    private final List<Target> targets = new ArrayList<>(1);
    private int omittedCount;

    /** Adds a key. */
    public AuditTargets addKey(byte[] key) {
        return addKeyRange(key, new byte[0]);
    }

    /**
     * Adds a key range.
     *
     * @param end the exclusive end of the range; empty for a single key
     */
    public AuditTargets addKeyRange(byte[] key, byte[] end) {
        if (omitIfFull()) return this;
        targets.add(new Target("key", escape(key), escape(end)));
        return this;
    }

    /** Adds a key. */
    public AuditTargets addKey(ByteString key) {
        return addKey(ZeroCopyBytes.of(key));
    }

    /** Like {@link #addKeyRange(byte[], byte[])}. */
    public AuditTargets addKeyRange(ByteString key, ByteString end) {
        return addKeyRange(ZeroCopyBytes.of(key), ZeroCopyBytes.of(end));
    }

    /** Adds a lease. */
    public AuditTargets addLease(long id) {
        return add("lease", Long.toHexString(id));
    }

    /** Adds a member. */
    public AuditTargets addMember(long id) {
        return add("member", Long.toHexString(id));
    }

    /** Adds a target other than a key, such as a user or a role. */
    public AuditTargets add(String kind, String name) {
        if (omitIfFull()) return this;
        targets.add(new Target(kind, truncate(name)));
        return this;
    }

    /**
     * Truncates a client-supplied string to 256 code points, matching the limit of 256 bytes for
     * keys.
     */
    public static String truncate(String text) {
        if (text.codePointCount(0, text.length()) <= MAX_KEY_BYTES) return text;
        return text.substring(0, text.offsetByCodePoints(0, MAX_KEY_BYTES)) + "...";
    }

    private boolean omitIfFull() {
        if (targets.size() < MAX_TARGETS) return false;
        omittedCount++;
        return true;
    }

    private static String escape(byte[] key) {
        if (key.length == 0) return "";
        boolean truncated = key.length > MAX_KEY_BYTES;
        String bytes = Latin1Strings.of(truncated ? Arrays.copyOf(key, MAX_KEY_BYTES) : key);
        String quoted = GoFormat.quote(bytes);
        return Latin1Strings.decodeUtf8(quoted.substring(1, quoted.length() - 1))
                + (truncated ? "..." : "");
    }

    /** Returns the targets that were kept. */
    public List<Target> targets() {
        return targets;
    }

    /** Returns the number of targets that were omitted because of the limit. */
    public int omittedCount() {
        return omittedCount;
    }
}
