package io.quorate.api.client.lock;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;
import io.quorate.api.client.call.Ops;
import io.quorate.api.common.LockKeys;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.mvcc.KeyValue;

/** Applies the layout of {@link LockKeys} to the messages of the client. */
public final class QueueKeys {
    private static final ByteString SEPARATOR = Keys.of(LockKeys.SEPARATOR);

    private QueueKeys() {}

    /** Returns what all keys of a lock start with. */
    public static ByteString prefixOf(ByteString name) {
        return name.concat(SEPARATOR);
    }

    static ByteString keyOf(ByteString prefix, long lease, int number) {
        return prefix.concat(Keys.of(LockKeys.claim(lease, number)));
    }

    /** Returns whether a key under a prefix is a claim on that lock. */
    public static boolean isClaim(ByteString prefix, KeyValue kv) {
        return LockKeys.isClaim(kv.getKey().substring(prefix.size()).toStringUtf8(), kv.getLease());
    }

    /** Returns the condition that no key has the prefix. */
    static Compare isFree(ByteString prefix) {
        return Ops.createdAt(prefix, 0).toBuilder().setRangeEnd(Keys.prefixEnd(prefix)).build();
    }
}
