package io.quorate.api.common;

/** Protobuf fields that Quorate adds to etcd's watch messages. Other clients ignore them. */
public final class WatchExtensions {
    /**
     * A varint in the {@code WatchResponse} that confirms the creation of a watch. If it is
     * present, the stream is closed when the session of its external user ends (ADR 32), so a proxy
     * must not serve the watch from the stream of another client.
     */
    public static final int SESSION_BOUND_FIELD = 2000;

    /**
     * A string in the same response: the name of the stream's local user, if it has one. The stream
     * is closed when that user loses access, so a proxy must share the watch only among the clients
     * of that user.
     */
    public static final int USER_FIELD = 2001;

    private WatchExtensions() {}
}
