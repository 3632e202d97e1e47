package io.quorate.transport.common;

import io.quorate.spi.transport.RejectionReason;

import java.io.IOException;

/** Signals that one side of a peer connection rejected the other. */
public final class PeerRejectedException extends IOException {
    private static final long serialVersionUID = 1;

    private final RejectionReason reason;
    private final String explanation;

    public PeerRejectedException(RejectionReason reason, String explanation) {
        super(explanation);
        this.reason = reason;
        this.explanation = explanation;
    }

    /** Returns the explanation, which is never null. */
    @Override
    public String getMessage() {
        return explanation;
    }

    public RejectionReason reason() {
        return reason;
    }
}
