package io.quorate.api.common;

import java.util.regex.Pattern;

/** Removes secrets from text that is about to be logged or served. Thread-safe. */
public final class Redaction {
    /** The replacement for a secret. */
    public static final String MASK = "***";

    /**
     * Matches the user information of a URL. The match extends to the last {@code @}, because
     * operators do not always escape passwords. Its length is bounded because clients can influence
     * the content of log lines.
     */
    private static final Pattern USER_INFO =
            Pattern.compile("://(?:[^\\s/@:]{0,256}:(?:(?!://)\\S){0,1024}|[^\\s/@,\"]{1,256})@");

    /**
     * Matches the URL fragments quoted in a parse error, which may be part of an unescaped
     * password.
     */
    private static final Pattern QUOTED_PART =
            Pattern.compile("(parse |invalid (?:port|URL escape|character) )\"\\S{0,1400}\"");

    /** Matches the PIN in a PKCS #11 URI, and the rest of the line, as it may not be escaped. */
    private static final Pattern PIN = Pattern.compile("(?i)(pin-value=).*");

    private Redaction() {}

    /**
     * Replaces the user information of every URL in the text (RFC 3986, section 3.2.1), and the PIN
     * of a PKCS #11 URI.
     */
    public static String maskUrlCredentials(String original) {
        String text =
                original.indexOf('=') < 0
                        ? original
                        : PIN.matcher(original).replaceAll("$1" + MASK);
        if (text.indexOf('@') < 0) return text;
        String masked = USER_INFO.matcher(text).replaceAll("://" + MASK + "@");
        return masked.equals(text) ? text : QUOTED_PART.matcher(masked).replaceAll("$1" + MASK);
    }
}
