package io.quorate.e2e.framework;

import java.io.UncheckedIOException;
import java.util.Locale;

/** The values of the metric {@code quorate_witness_state}. */
public enum WitnessState {
    INACTIVE,
    UNPROTECTED,
    PROTECTED,
    ALONE,
    WAITING,
    DIVERGED;

    /** Returns whether the member at {@code HOST:PORT} listens, and reports this state. */
    public boolean isReportedBy(String endpoint) {
        String label = '"' + name().toLowerCase(Locale.ROOT) + '"';
        try {
            return Member.metric(endpoint, "quorate_witness_state", label) == 1;
        } catch (UncheckedIOException notListening) {
            return false;
        }
    }
}
