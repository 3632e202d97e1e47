package io.quorate.api.text;

import java.util.regex.Pattern;

/** Removes secrets from text that is about to be logged or served. Thread-safe. */
public final class Redaction {
    /** What stands in for a secret. */
    public static final String MASK = "***";

    /**
     * User information, up to the last at sign: operators do not always escape a password. The
     * length is bounded because clients influence log lines.
     */
    private static final Pattern USER_INFO =
            Pattern.compile("://(?:[^\\s/@:]{0,256}:(?:(?!://)\\S){0,1024}|[^\\s/@,\"]{1,256})@");

    private Redaction() {}

    /** Replaces the user information of every URL in the text (RFC 3986, section 3.2.1). */
    public static String urlCredentials(String text) {
        return text.indexOf('@') < 0
                ? text
                : USER_INFO.matcher(text).replaceAll("://" + MASK + "@");
    }
}
