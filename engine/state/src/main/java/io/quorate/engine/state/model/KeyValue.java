package io.quorate.engine.state.model;

/**
 * A key and its value at one revision; the equivalent of etcd's {@code mvccpb.KeyValue}.
 *
 * @param key never empty
 * @param createRevision the revision at which the key was last created
 * @param modRevision the revision of the last put
 * @param version the number of puts since the key was created, starting at 1
 * @param value may be empty
 * @param lease the ID of the attached lease, or 0 if there is none
 */
public record KeyValue(
        byte[] key, long createRevision, long modRevision, long version, byte[] value, long lease) {
    /** Returns this key-value as a message that shares its arrays. */
    public io.quorate.api.proto.mvcc.KeyValue toMessage() {
        return io.quorate.api.proto.mvcc.KeyValue.newBuilder()
                .setKey(ZeroCopyBytes.of(key))
                .setCreateRevision(createRevision)
                .setModRevision(modRevision)
                .setVersion(version)
                .setValue(ZeroCopyBytes.of(value))
                .setLease(lease)
                .build();
    }
}
