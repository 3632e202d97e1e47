package io.quorate.engine.service.pipeline;

/**
 * Who may make a request while auth is enabled; see {@link RequestContext#require}.
 *
 * <p>The local users and roles may be stale. As in etcd, the apply loop checks only writes of keys,
 * lease revocations and auth commands. Any other change must therefore use a {@code LINEARIZABLE}
 * level, which first waits for a read index, and so needs a quorum while auth is enabled.
 */
public enum Access {
    /** Anyone. Credentials are ignored. */
    PUBLIC,

    /** Any authenticated user. */
    USER,

    /** Any authenticated user, after all acknowledged changes to users have been applied. */
    USER_LINEARIZABLE,

    /** A user with the root role. */
    ROOT,

    /** A user with the root role, after all acknowledged changes to roles have been applied. */
    ROOT_LINEARIZABLE,

    /**
     * Depends on the content of the request. The handler must use {@link RequestContext#read}, call
     * {@link RequestContext#require} itself, or propose a command that the apply loop authorizes.
     */
    CHECKED_BY_HANDLER
}
