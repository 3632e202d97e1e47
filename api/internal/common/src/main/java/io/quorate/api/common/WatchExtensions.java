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
     * Opaque bytes in the same response, which identify the stream's local user and its current
     * password, if it has such a user. The watch ends when that user loses access, so a proxy must
     * share it only among the clients with the same value.
     */
    public static final int USER_FIELD = 2001;

    /**
     * A varint in a {@code WatchCreateRequest}. If it is present, the stream stays open when its
     * last watch loses its permission. A proxy would otherwise have to create the watch again, with
     * a token that may have expired, to learn that.
     */
    public static final int KEEP_STREAM_FIELD = 2000;

    private WatchExtensions() {}
}
