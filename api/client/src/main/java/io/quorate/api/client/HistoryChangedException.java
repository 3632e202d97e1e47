package io.quorate.api.client;

import io.grpc.Status;

/**
 * Thrown if a watch, a scan or a session finds that the cluster was replaced, or that its revision
 * has gone back, as after a restore from a backup. Discard everything that was read before, and
 * read it again.
 */
public final class HistoryChangedException extends RequestFailedException {
    private static final long serialVersionUID = 1;

    /** Creates an exception whose message starts with what has changed. */
    public HistoryChangedException(String finding) {
        super(
                Status.FAILED_PRECONDITION.withDescription(
                        finding + "; discard what was read before, and read it again"));
    }
}
