package io.quorate.api.client;

/** Determines whether a failed unary RPC may be retried. */
public enum RetryPolicy {
    /** The request is read-only or idempotent. It is retried whenever a member is unavailable. */
    IDEMPOTENT,
    /**
     * The request is not safe to apply twice. It is retried only if it has certainly not reached a
     * member.
     */
    NON_IDEMPOTENT
}
