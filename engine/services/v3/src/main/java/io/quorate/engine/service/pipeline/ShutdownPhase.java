package io.quorate.engine.service.pipeline;

/**
 * The points of a graceful shutdown at which the member ends calls that would not end by
 * themselves. They end with {@code UNAVAILABLE}, which etcd's clients retry on another member.
 */
public enum ShutdownPhase {
    /** The listeners are closed and clients have been sent GOAWAY. Ends calls that can resume. */
    DRAINING,

    /** The grace period is over. Ends the calls that etcd serves until then. */
    GRACE_PERIOD_OVER
}
