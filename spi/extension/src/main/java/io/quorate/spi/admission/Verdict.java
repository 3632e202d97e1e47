package io.quorate.spi.admission;

import io.quorate.spi.plugin.Stable;

/** The decision of an {@link AdmissionController}. Immutable. */
@Stable(since = "1.0")
public final class Verdict {
    private static final int MAX_REASON_CODE_POINTS = 400;
    private static final Verdict ACCEPTED = new Verdict("");

    private final String reason;

    private Verdict(String reason) {
        this.reason = reason;
    }

    /** Returns the verdict that lets a request proceed. */
    public static Verdict accept() {
        return ACCEPTED;
    }

    /**
     * Returns a verdict that fails a request.
     *
     * @param reason what the client must change. It is also written to the audit log, so it must
     *     not quote a value. It is truncated to 400 characters, and control characters are replaced
     * @throws IllegalArgumentException if the reason is blank
     */
    public static Verdict reject(String reason) {
        if (reason.isBlank()) throw new IllegalArgumentException("a rejection needs a reason");
        StringBuilder text = new StringBuilder();
        reason.codePoints()
                .limit(MAX_REASON_CODE_POINTS)
                .forEach(c -> text.appendCodePoint(isPrintable(c) ? c : '?'));
        if (text.length() < reason.length()) text.append("...");
        return new Verdict(text.toString());
    }

    private static boolean isPrintable(int codePoint) {
        return !Character.isISOControl(codePoint)
                && Character.getType(codePoint) != Character.SURROGATE;
    }

    /** Returns whether the request may proceed. */
    public boolean isAccepted() {
        return reason.isEmpty();
    }

    /** Returns the reason for a rejection; empty if the request is accepted. */
    public String reason() {
        return reason;
    }

    @Override
    public String toString() {
        return isAccepted() ? "accepted" : "rejected: " + reason;
    }
}
