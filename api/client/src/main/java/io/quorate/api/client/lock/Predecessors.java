package io.quorate.api.client.lock;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;
import io.quorate.api.client.call.Ops;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The keys that are ahead of one key in a lock's queue. They are read one page at a time, in key
 * order. The pages may have different revisions, because no key is ever inserted ahead of an
 * existing one. Not thread-safe.
 */
public final class Predecessors {

    private final ByteString prefix;
    private final boolean countsAnyKey;
    private final int pageKeys;

    /** Those of the current page that are not known to be deleted. */
    private final Map<ByteString, KeyValue> remaining = new HashMap<>();

    private ByteString pageStart;
    private @Nullable ByteString nextPageStart;

    /**
     * Starts at the first page.
     *
     * @param countsAnyKey see {@link LockPolicy#waitsForAnyKey}
     */
    public Predecessors(ByteString prefix, boolean countsAnyKey, int pageKeys) {
        this.prefix = prefix;
        this.countsAnyKey = countsAnyKey;
        this.pageKeys = pageKeys;
        this.pageStart = prefix;
    }

    /**
     * Returns the operation that reads the current page.
     *
     * @param maxCreateRevision 0 in the transaction that creates the key, where no key is newer
     */
    RequestOp readPage(long maxCreateRevision) {
        return RequestOp.newBuilder()
                .setRequestRange(
                        RangeRequest.newBuilder()
                                .setKey(pageStart)
                                .setRangeEnd(Keys.prefixEnd(prefix))
                                .setMaxCreateRevision(maxCreateRevision)
                                .setLimit(pageKeys)
                                .setKeysOnly(countsAnyKey))
                .build();
    }

    /** Takes the result of {@link #readPage}. */
    void load(RangeResponse page, ByteString ownKey) {
        remaining.clear();
        for (KeyValue kv : page.getKvsList()) {
            if (!kv.getKey().equals(ownKey) && (countsAnyKey || QueueKeys.isClaim(prefix, kv))) {
                remaining.put(kv.getKey(), kv);
            }
        }
        nextPageStart = page.getMore() ? Ops.keyAfter(page.getKvsList().getLast().getKey()) : null;
    }

    /** Ignores the deletion of an earlier key with the same name. */
    void onDeleted(ByteString key, long revision) {
        KeyValue known = remaining.get(key);
        if (known != null && revision > known.getCreateRevision()) remaining.remove(key);
    }

    /** Returns the key of the current page that will normally be deleted last. */
    Optional<KeyValue> newest() {
        return remaining.values().stream()
                .max(Comparator.comparingLong(KeyValue::getCreateRevision));
    }

    boolean contains(ByteString key) {
        return remaining.containsKey(key);
    }

    boolean isPageEmpty() {
        return remaining.isEmpty();
    }

    /** Moves to the next page, and returns false if there is none. */
    boolean nextPage() {
        if (nextPageStart == null) return false;
        pageStart = nextPageStart;
        return true;
    }
}
