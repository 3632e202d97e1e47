package io.quorate.api.common;

import java.util.regex.Pattern;

/**
 * The layout of the keys of a lock or an election. A key is {@code NAME/CLAIM}, as in etcd's {@code
 * concurrency} package. The claim is the ID of the key's lease as a signed hexadecimal number. The
 * Java client appends {@code -1}, {@code -2} and so on while it cannot reuse an earlier key.
 */
public final class LockKeys {
    /** Ends the name. A name can contain it too, and a claim cannot. */
    public static final String SEPARATOR = "/";

    private static final Pattern SUFFIX = Pattern.compile("(-[0-9]+)?");

    private LockKeys() {}

    /** Returns the first claim of a lease, and the only one that etcd uses. */
    public static String claim(long lease) {
        return Long.toString(lease, 16);
    }

    /** Returns one of the claims of a lease, counted from 0. */
    public static String claim(long lease, int number) {
        return number == 0 ? claim(lease) : claim(lease) + "-" + number;
    }

    /** Returns whether a text is one of the claims of a lease. The lease 0 has none. */
    public static boolean isClaim(String text, long lease) {
        String first = claim(lease);
        return lease != 0
                && text.startsWith(first)
                && SUFFIX.matcher(text.substring(first.length())).matches();
    }

    /** Returns the index of the claim in a key with that lease, or -1 if it is no lock's key. */
    public static int claimStart(String key, long lease) {
        int start = key.lastIndexOf(SEPARATOR) + 1;
        return start > 0 && isClaim(key.substring(start), lease) ? start : -1;
    }
}
