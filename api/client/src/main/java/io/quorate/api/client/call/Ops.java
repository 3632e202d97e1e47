package io.quorate.api.client.call;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import java.util.List;
import java.util.Optional;

/** Builds the comparisons and operations of transactions. */
public final class Ops {
    private Ops() {}

    public static Compare createdAt(ByteString key, long revision) {
        return compare(key, Compare.CompareTarget.CREATE).setCreateRevision(revision).build();
    }

    public static Compare modifiedAt(ByteString key, long revision) {
        return compare(key, Compare.CompareTarget.MOD).setModRevision(revision).build();
    }

    public static RequestOp read(ByteString key) {
        return RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(key))
                .build();
    }

    public static RequestOp write(PutRequest.Builder put) {
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    public static RequestOp deletion(ByteString key) {
        var delete = DeleteRangeRequest.newBuilder().setKey(key);
        return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    }

    /** Returns the result of the {@link #read} at an index of the applied operations. */
    public static Optional<KeyValue> keyIn(TxnResponse response, int index) {
        List<KeyValue> found = response.getResponses(index).getResponseRange().getKvsList();
        return found.isEmpty() ? Optional.empty() : Optional.of(found.getFirst());
    }

    /** Starts a test for equality. */
    public static Compare.Builder compare(ByteString key, Compare.CompareTarget target) {
        return Compare.newBuilder().setKey(key).setTarget(target);
    }

    /** Returns the smallest key that is greater than a key. */
    public static ByteString keyAfter(ByteString key) {
        return key.concat(Keys.unboundedEnd());
    }
}
