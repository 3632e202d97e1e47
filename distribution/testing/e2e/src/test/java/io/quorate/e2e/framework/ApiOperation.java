package io.quorate.e2e.framework;

import com.google.protobuf.Message;

import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.TxnRequest;

/** One API request, sent unchanged to each server under comparison. */
public sealed interface ApiOperation {
    Message request();

    /**
     * Returns whether the request leaves the store unchanged, so that several can be in flight
     * concurrently.
     */
    default boolean isReadOnly() {
        return switch (this) {
            case Range r -> true;
            case RangeStream r -> true;
            case TimeToLive t -> true;
            case Leases l -> true;
            case HashKv h -> true;
            case Put p -> false;
            case Delete d -> false;
            case Txn t -> false;
            case Compact c -> false;
            case Grant g -> false;
            case Revoke r -> false;
        };
    }

    record Range(RangeRequest request) implements ApiOperation {}

    record RangeStream(RangeRequest request) implements ApiOperation {}

    record Put(PutRequest request) implements ApiOperation {}

    record Delete(DeleteRangeRequest request) implements ApiOperation {}

    record Txn(TxnRequest request) implements ApiOperation {}

    record Compact(CompactionRequest request) implements ApiOperation {}

    record Grant(LeaseGrantRequest request) implements ApiOperation {}

    record Revoke(LeaseRevokeRequest request) implements ApiOperation {}

    record TimeToLive(LeaseTimeToLiveRequest request) implements ApiOperation {}

    record Leases(LeaseLeasesRequest request) implements ApiOperation {}

    record HashKv(HashKVRequest request) implements ApiOperation {}
}
