package io.quorate.engine.state.model;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;

/**
 * Removes the fields that this release does not know from a client's message. They must not reach
 * the Raft log, where a later release or etcd could give them an effect on some members only.
 */
public final class UnknownFields {
    private UnknownFields() {}

    /** Returns a message without unknown fields at its top level: the same one if it has none. */
    @SuppressWarnings("unchecked") // a message's builder builds the same type
    public static <M extends Message> M discard(M message) {
        if (message.getUnknownFields().isEmpty()) return message;
        return (M)
                message.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance()).build();
    }
}
