package io.quorate.api.dns;

import java.io.IOException;

/** Thrown if a DNS lookup fails. The messages match those of Go's resolver. */
public final class DnsException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean temporary;

    DnsException(String message, boolean temporary) {
        super(message);
        this.temporary = temporary;
    }

    /** Combines the failures of two lookups. The result is temporary if either of them is. */
    static DnsException combine(DnsException first, DnsException second) {
        return new DnsException(
                "dns lookup errors: " + first.getMessage() + " and " + second.getMessage(),
                first.temporary || second.temporary);
    }

    /**
     * Returns whether the failure is temporary, for example because no name server responded, so
     * that a retry may succeed.
     */
    public boolean isTemporary() {
        return temporary;
    }
}
