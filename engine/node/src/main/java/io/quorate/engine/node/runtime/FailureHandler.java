package io.quorate.engine.node.runtime;

/** Stops a member after a fatal error. Thread-safe. */
public interface FailureHandler {
    /** Reports a fatal error. Only the first one has an effect. */
    void fail(Throwable cause);

    /** Returns whether the member has failed. Nothing is applied or written afterwards. */
    boolean hasFailed();
}
