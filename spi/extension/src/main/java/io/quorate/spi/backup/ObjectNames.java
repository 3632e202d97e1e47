package io.quorate.spi.backup;

import io.quorate.spi.plugin.Stable;

import java.util.regex.Pattern;

/**
 * The rules for the names of objects and directories, which are safe in file paths and URLs without
 * escaping.
 *
 * <p>A name has at most 512 characters, and consists of segments separated by {@code /}. A segment
 * has 1 to 200 ASCII letters, digits, dots, hyphens and underscores, and does not start with a dot.
 * Callers never use one name for both an object and a directory, nor names that differ only in
 * case.
 */
@Stable(since = "1.0")
public final class ObjectNames {
    private static final int MAX_LENGTH = 512;
    private static final Pattern SEGMENT = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]{0,199}");

    private ObjectNames() {}

    /** Returns whether a string is one valid segment. */
    public static boolean isSegment(String segment) {
        return SEGMENT.matcher(segment).matches();
    }

    /**
     * Returns a name after validating it.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    public static String requireValid(String name) {
        for (String segment : name.split("/", -1)) {
            if (name.length() > MAX_LENGTH || !isSegment(segment)) {
                throw new IllegalArgumentException("invalid backup object name \"" + name + "\"");
            }
        }
        return name;
    }
}
