package io.quorate.api.client.cache;

import com.google.protobuf.ByteString;

import io.quorate.api.client.DecodedCache;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

/** One state of a key in a cache. Snapshots and changes share it, so it is decoded only once. */
public final class CachedKey {
    /** The heap that a key takes beside its content. */
    private static final int OVERHEAD_BYTES = 200;

    public final KeyValue kv;

    /** The entry of the {@link DecodedCache}, if there is one. */
    public volatile @Nullable Object decoded;

    public CachedKey(KeyValue kv) {
        this.kv = kv;
    }

    ByteString name() {
        return kv.getKey();
    }

    public static long sizeOf(@Nullable CachedKey key) {
        return key == null ? 0 : key.kv.getSerializedSize() + OVERHEAD_BYTES;
    }
}
