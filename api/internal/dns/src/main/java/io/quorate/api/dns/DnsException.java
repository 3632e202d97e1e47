package io.quorate.api.dns;

import java.io.IOException;

/** Why DNS has no answer, in the words of Go's resolver. */
public final class DnsException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean temporary;

    DnsException(String message, boolean temporary) {
        super(message);
        this.temporary = temporary;
    }

    /** Two questions, and neither has an answer. */
    public static DnsException combine(DnsException first, DnsException second) {
        return new DnsException(
                "dns lookup errors: " + first.getMessage() + " and " + second.getMessage(),
                first.temporary || second.temporary);
    }

    /**
     * Whether no name server could be asked, so that the same question may have an answer later.
     */
    public boolean isTemporary() {
        return temporary;
    }
}
