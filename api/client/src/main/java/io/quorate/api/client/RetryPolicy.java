package io.quorate.api.client;

/** Whether a call may be made once more after it failed. */
public enum RetryPolicy {
    /** Changes nothing, or the same when made twice: again whenever a member is unavailable. */
    IDEMPOTENT,
    /** A write: again only when the first has surely not reached a member. */
    NON_IDEMPOTENT
}
