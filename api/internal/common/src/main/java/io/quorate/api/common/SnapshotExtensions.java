package io.quorate.api.common;

/** Protobuf fields that Quorate adds to etcd's snapshot messages. Other clients ignore them. */
public final class SnapshotExtensions {
    /**
     * A varint in each {@code SnapshotResponse}. If it is present, the member could not confirm
     * with a quorum that the snapshot has every acknowledged write.
     */
    public static final int STALE_FIELD = 2000;

    private SnapshotExtensions() {}
}
