package io.quorate.api.client.rpc;

/** Determines whether a failed RPC may be sent again. */
public enum RetryPolicy {
    /** The request changes nothing. It is retried until the retry timeout. */
    READ,
    /** The request is safe to apply twice. It is retried until the retry timeout. */
    IDEMPOTENT,
    /** The request is retried only if it has certainly not been processed. */
    NON_IDEMPOTENT,
    /**
     * The request is safe to apply twice, and its caller must not give up. It is retried through
     * outages and overload of any length.
     */
    PERSISTENT
}
